#pragma once
// JSON as cairn prints it: one object per line, with its fields in the documented order. Bytes are
// printed as text if they are valid UTF-8, otherwise as {"base64": "…"}.

#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>

namespace cairn::text {

using Json = nlohmann::ordered_json;

[[nodiscard]] Json BytesJson(std::string_view bytes);
/// What BytesJson has written; nothing if it is neither text nor base64.
[[nodiscard]] std::optional<std::string> BytesOf(const Json& json);
/// One line. Never throws, whatever bytes the strings contain.
[[nodiscard]] std::string Dump(const Json& json);

}  // namespace cairn::text
