#pragma once
// A time of day as people write it.

#include <optional>
#include <string_view>

#include "base/common/types.h"

namespace cairn::text {

/// Microseconds since the Unix epoch, from RFC 3339 ("2026-05-01T12:00:00+02:00") or from what TimeText
/// writes. Seconds may be left out; the zone may not. Nothing for any other text, or a time before 1970.
[[nodiscard]] std::optional<Micros> ParseTime(std::string_view text);

}  // namespace cairn::text
