#include "cli/entry_text.h"

#include "common/limits.h"
#include "json/entry_json.h"
#include "text/text.h"

namespace cairn::cli {

std::string EntryText(const api::Entry& entry, bool with_value) {
  return text::Quote(entry.key, kMaxKeyBytes) +
         (with_value ? " = " + text::Quote(entry.value, kMaxValueBytes) : "") + "\n";
}

std::string VersionText(const api::Entry& version, const std::string& author) {
  return "revision " + std::to_string(version.revision) + "  slot " + std::to_string(version.slot) +
         "  " + text::TimeText(version.time) + (author.empty() ? "  " : "  " + author + "  ") +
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
