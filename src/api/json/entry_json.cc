#include "api/json/entry_json.h"

#include "base/text/text.h"

namespace cairn::json {

text::Json EntryJson(const api::Entry& entry, bool with_value) {
  text::Json json;
  json["key"] = text::BytesToJson(entry.key);
  if (with_value) {
    json["value"] = text::BytesToJson(entry.value);
  }
  json["slot"] = entry.slot;
  json["revision"] = entry.revision;
  json["created"] = entry.deleted() ? 0 : entry.created;
  json["version"] = entry.version;
  json["lease"] =
      entry.lease == 0 ? text::Json(nullptr) : text::Json(text::ClientText(entry.lease));
  return json;
}

}  // namespace cairn::json
