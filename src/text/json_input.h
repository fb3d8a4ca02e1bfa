#pragma once
// Reads JSON that a person wrote, and says where it is wrong.

#include <cstddef>
#include <string_view>

#include "common/status.h"
#include "text/json.h"

namespace cairn::text {

/// Lists and objects within each other: room for the deepest transaction.
inline constexpr std::size_t kMaxJsonDepth = 512;

/// Usage, with a sentence and the place in `wrong_at`, if the text is no JSON, is too deep, or has
/// one field twice in an object, of which one would be ignored.
[[nodiscard]] Result<Json> ParseJson(std::string_view text, std::size_t* wrong_at);

}  // namespace cairn::text
