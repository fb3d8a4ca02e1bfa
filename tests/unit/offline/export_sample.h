#pragma once
// Exports of a store at revision 90.

#include <string>
#include <vector>

#include "base/text/json.h"

namespace cairn::offline::testing {

inline constexpr char kSampleExport[] = R"({"cairn":1,"revision":90}
{"lease":"00000000000000ab","ttl":600}
{"lease":"ffffffffffffffff","ttl":1}
{"key":"a","value":{"base64":"/w=="},"create_revision":2,"mod_revision":90,"version":7,"lease":null}
{"key":"b","value":"held","create_revision":40,"mod_revision":40,"version":1,"lease":"00000000000000ab"}
{"key":{"base64":"/g=="},"value":"","create_revision":3,"mod_revision":5,"version":2}
{"end":3}
)";

/// `changes` replaces or adds fields.
inline std::string KeyLine(const std::string& key,
                           const text::Json& changes = text::Json::object()) {
  text::Json line = {
      {"key", key}, {"value", "v"}, {"create_revision", 2}, {"mod_revision", 3}, {"version", 2}};
  line.update(changes);
  return text::Dump(line);
}

/// The lines, between the first and the last one.
inline std::string ExportOf(const std::vector<std::string>& lines) {
  std::string text = "{\"cairn\":1,\"revision\":90}\n";
  int keys = 0;
  for (const std::string& line : lines) {
    text += line + "\n";
    keys += line.starts_with("{\"key\"") ? 1 : 0;
  }
  return text + "{\"end\":" + std::to_string(keys) + "}\n";
}

}  // namespace cairn::offline::testing
