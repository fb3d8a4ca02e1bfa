#pragma once
// A length of time as people write it: 500ms, 5s, 10m, 1h30m, 30d.

#include <optional>
#include <string_view>

#include "base/common/types.h"

namespace cairn::text {

/// Microseconds, from numbers with the units d, h, m, s and ms, the largest unit first. A number may have a
/// fraction. A time that is too long for the type gives its greatest value. Nothing for any other text,
/// and for a number without a unit: its meaning is the caller's.
[[nodiscard]] std::optional<Micros> ParseDuration(std::string_view text);

}  // namespace cairn::text
