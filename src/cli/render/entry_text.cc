#include "cli/render/entry_text.h"

#include "api/json/entry_json.h"
#include "base/common/limits.h"
#include "base/text/controls.h"
#include "base/text/text.h"

namespace cairn::cli {

std::string EntryText(const api::Entry& entry, bool with_value) {
  return text::Quote(entry.key, kMaxKeyBytes) +
         (with_value ? " = " + text::Quote(entry.value, kMaxValueBytes) : "") + "\n";
}

std::string QuoteIfTerminal(bool to_terminal, const std::string& value) {
  return to_terminal && text::EscapeControls(value) != value ? text::Quote(value, value.size())
                                                             : value;
}

std::string VersionText(const api::Entry& version, const std::string& author) {
  // A version that comes from the base has no block, and therefore no time.
  const std::string time = version.time == 0 ? "(time unknown)" : text::TimeText(version.time);
  return "revision " + std::to_string(version.revision) + "  slot " + std::to_string(version.slot) +
         "  " + time + (author.empty() ? "  " : "  " + author + "  ") +
         (version.deleted() ? "deleted" : text::Quote(version.value, kMaxValueBytes)) + "\n";
}

text::Json ChangeJson(const api::Entry& change, const std::string& author) {
  text::Json json{{"op", change.deleted() ? "del" : "put"}};
  json.update(json::EntryJson(change, !change.deleted()));
  json["time"] = change.time;
  json["author"] = author.empty() ? text::Json(nullptr) : text::Json(author);
  return json;
}

}  // namespace cairn::cli
