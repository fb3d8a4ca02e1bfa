#include "cli/render/entry_text.h"

#include <algorithm>

#include "api/json/entry_json.h"
#include "base/common/limits.h"
#include "base/text/text.h"

namespace cairn::cli {

std::string EntryText(const api::Entry& entry, bool with_value) {
  return text::Quote(entry.key, kMaxKeyBytes) +
         (with_value ? " = " + text::Quote(entry.value, kMaxValueBytes) : "") + "\n";
}

std::string QuoteIfTerminal(bool to_terminal, const std::string& value) {
  const auto is_control = [](char c) {
    const auto octet = static_cast<unsigned char>(c);
    return (octet < 0x20 && c != '\n' && c != '\t') || octet == 0x7f;
  };
  // The control characters U+0080 to U+009F start with the byte 0xc2 in UTF-8.
  const bool harmless = std::ranges::none_of(value, is_control) && text::IsUtf8(value) &&
                        value.find('\xc2') == std::string::npos;
  return to_terminal && !harmless ? text::Quote(value, value.size()) : value;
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
