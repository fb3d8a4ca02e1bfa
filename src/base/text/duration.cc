#include "base/text/duration.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <limits>

namespace cairn::text {
namespace {

struct DurationUnit {
  std::string_view name;
  Micros length;
};

constexpr std::array<DurationUnit, 5> kDurationUnits = {{{"d", 86'400 * kSecond},
                                                         {"h", 3600 * kSecond},
                                                         {"m", 60 * kSecond},
                                                         {"s", kSecond},
                                                         {"ms", kSecond / 1000}}};

}  // namespace

std::optional<Micros> ParseDuration(std::string_view text) {
  constexpr std::string_view kNumberChars = "0123456789.";
  const auto take = [&text](std::size_t size) {
    const std::string_view front = text.substr(0, size);
    text.remove_prefix(front.size());
    return front;
  };
  double micros = 0;
  auto unit = kDurationUnits.begin();
  do {
    const std::string_view digits = take(text.find_first_not_of(kNumberChars));
    unit = std::ranges::find(unit, kDurationUnits.end(), take(text.find_first_of(kNumberChars)),
                             &DurationUnit::name);
    double count = 0;
    const char* const end = digits.data() + digits.size();
    const std::from_chars_result read = std::from_chars(digits.data(), end, count);
    if (read.ec != std::errc() || read.ptr != end || unit == kDurationUnits.end()) {
      return std::nullopt;
    }
    micros += count * static_cast<double>(unit->length);
    ++unit;
  } while (!text.empty());
  return micros < 0x1p63 ? static_cast<Micros>(std::llround(micros))
                         : std::numeric_limits<Micros>::max();
}

}  // namespace cairn::text
