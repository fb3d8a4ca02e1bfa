#pragma once
// Parses JSON from users in linear time, and reports where it is invalid.

#include <cstddef>
#include <limits>
#include <string_view>

#include "base/common/status.h"
#include "base/text/json.h"

namespace cairn::text {

/// The nesting limit for arrays and objects. It is enough for the deepest transaction.
inline constexpr std::size_t kMaxJsonDepth = 512;

/// Returns kUsage if the text is not JSON, is too deep, repeats a field in an object, or has more
/// than `max_values` values. `error_offset` receives a syntax error's offset, or 0 for the others.
[[nodiscard]] Result<Json> ParseJson(
    std::string_view text, std::size_t* error_offset,
    std::size_t max_values = std::numeric_limits<std::size_t>::max());

}  // namespace cairn::text
