#include "base/text/json.h"

#include "base/common/printable.h"
#include "base/text/text.h"

namespace cairn::text {

Json BytesToJson(std::string_view bytes) {
  if (text::IsUtf8(bytes)) {
    return std::string(bytes);
  }
  return Json{{"base64", text::Base64(bytes)}};
}

std::optional<std::string> BytesFromJson(const Json& json) {
  if (json.is_string()) {
    return json.get<std::string>();
  }
  const auto encoded = json.is_object() && json.size() == 1 ? json.find("base64") : json.end();
  return encoded != json.end() && encoded->is_string() ? FromBase64(encoded->get<std::string>())
                                                       : std::nullopt;
}

std::string Dump(const Json& json) {
  std::string text = json.dump(-1, ' ', false, Json::error_handler_t::replace);
  if (text.find('\xc2') == std::string::npos) {
    return text;
  }
  // JSON allows the control characters U+0080 to U+009F unescaped, but terminals interpret them.
  std::string escaped;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (byte < 0xA0 && escaped.ends_with('\xc2')) {
      escaped.pop_back();
      escaped += "\\u00" + HexEncode({&c, 1});
    } else {
      escaped.push_back(c);
    }
  }
  return escaped;
}

}  // namespace cairn::text
