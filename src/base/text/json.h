#pragma once
// JSON as cairn prints it: one object per line, with its fields in the documented order. Bytes are
// printed as text if they are valid UTF-8, otherwise as {"base64": "…"}.

#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>

namespace cairn::text {

using Json = nlohmann::ordered_json;

[[nodiscard]] Json BytesToJson(std::string_view bytes);
/// Reverses BytesToJson. Returns nullopt for a value of any other shape.
[[nodiscard]] std::optional<std::string> BytesFromJson(const Json& json);
/// Serializes the value on one line. Never throws, even for strings that are not UTF-8.
[[nodiscard]] std::string Dump(const Json& json);

}  // namespace cairn::text
