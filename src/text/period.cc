#include "text/period.h"

#include <array>
#include <charconv>
#include <limits>
#include <utility>

namespace cairn::text {
namespace {

constexpr std::array<std::pair<char, std::uint64_t>, 4> kPeriodUnits = {
    {{'d', 86'400}, {'h', 3600}, {'m', 60}, {'s', 1}}};

}  // namespace

std::optional<std::uint64_t> ParsePeriod(std::string_view word) {
  std::uint64_t count = 0;
  const char* const end = word.data() + word.size();
  const auto [rest, error] = std::from_chars(word.data(), end, count);
  if (error != std::errc() || end - rest != 1) {
    return std::nullopt;
  }
  for (const auto& [letter, seconds] : kPeriodUnits) {
    if (*rest == letter && count <= std::numeric_limits<std::uint64_t>::max() / seconds) {
      return count * seconds;
    }
  }
  return std::nullopt;
}

std::string PeriodText(std::uint64_t seconds) {
  for (const auto& [letter, unit] : kPeriodUnits) {
    if (seconds >= unit && seconds % unit == 0) {
      return std::to_string(seconds / unit) + letter;
    }
  }
  return "0s";
}

}  // namespace cairn::text
