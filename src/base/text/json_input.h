#pragma once
// Parses JSON from users in linear time, and reports where it is invalid.

#include <cstddef>
#include <limits>
#include <string_view>

#include "base/common/status.h"
#include "base/text/json.h"

namespace cairn::text {

/// Lists and objects within each other: room for the deepest transaction.
inline constexpr std::size_t kMaxJsonDepth = 512;

/// Returns kUsage if the text is not JSON, is too deep, repeats a field in an object, or has more than
/// `most_values` values. `wrong_at` receives the offset of a syntax error, and 0 for the other errors.
[[nodiscard]] Result<Json> ParseJson(
    std::string_view text, std::size_t* wrong_at,
    std::size_t most_values = std::numeric_limits<std::size_t>::max());

}  // namespace cairn::text
