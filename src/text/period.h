#pragma once
// A period as people write it: a whole number and a unit, such as 90s, 15m, 12h or 30d.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace cairn::text {

/// In seconds. Nothing if the word is no period, or if its seconds do not fit.
[[nodiscard]] std::optional<std::uint64_t> ParsePeriod(std::string_view word);

/// In the largest unit that gives a whole number; ParsePeriod reads it back.
[[nodiscard]] std::string PeriodText(std::uint64_t seconds);

}  // namespace cairn::text
