#pragma once
// Parses timestamps that users type.

#include <optional>
#include <string_view>

#include "base/common/types.h"

namespace cairn::text {

/// Parses RFC 3339 ("2026-05-01T12:00:00+02:00") or the output of TimeText into microseconds since
/// the Unix epoch. The seconds are optional, but the zone is required. Returns nullopt for any
/// other text, or for a time before 1970.
[[nodiscard]] std::optional<Micros> ParseTime(std::string_view text);

}  // namespace cairn::text
