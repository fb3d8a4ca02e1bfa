#pragma once
// Reads JSON that a person wrote, and says where it is wrong.

#include <cstddef>
#include <limits>
#include <string_view>

#include "base/common/status.h"
#include "base/text/json.h"

namespace cairn::text {

/// Lists and objects within each other: room for the deepest transaction.
inline constexpr std::size_t kMaxJsonDepth = 512;

/// Usage, with a sentence and the place in `wrong_at`, if the text is no JSON, is too deep, or has
/// one field twice in an object, of which one would be ignored. Also if it has more than `most_syntax`
/// bytes outside its strings, not counting spaces. Each element needs such a byte, so this bounds the
/// memory that the parser takes beyond that for strings.
[[nodiscard]] Result<Json> ParseJson(
    std::string_view text, std::size_t* wrong_at,
    std::size_t most_syntax = std::numeric_limits<std::size_t>::max());

}  // namespace cairn::text
