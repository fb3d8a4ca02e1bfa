#pragma once
// Parses durations such as 500ms, 5s, 10m, 1h30m and 30d.

#include <optional>
#include <string_view>

#include "base/common/types.h"

namespace cairn::text {

/// Parses numbers with the units d, h, m, s and ms, largest unit first. Numbers may have fractions,
/// and the result saturates on overflow. Returns nullopt for any other text, including a number
/// without a unit, which the caller may interpret itself.
[[nodiscard]] std::optional<Micros> ParseDuration(std::string_view text);

}  // namespace cairn::text
