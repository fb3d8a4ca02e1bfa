#include "base/text/time_input.h"

#include <algorithm>
#include <cstdlib>
#include <ctime>
#include <string>

#include "base/text/text.h"

namespace cairn::text {

std::optional<Micros> ParseTime(std::string_view text) {
  constexpr std::size_t kDayEnd = 10;
  constexpr std::size_t kMinuteEnd = 16;
  constexpr std::size_t kSecondEnd = 19;
  std::string rest(text);
  if (rest.size() <= kMinuteEnd) {
    return std::nullopt;
  }
  rest[kDayEnd] = rest[kDayEnd] == 'T' || rest[kDayEnd] == 't' ? ' ' : rest[kDayEnd];
  rest.insert(kMinuteEnd, rest[kMinuteEnd] == ':' ? "" : ":00");
  std::tm parts{};
  (void)::strptime(rest.c_str(), "%Y-%m-%d %H:%M:%S", &parts);
  const std::time_t local = ::timegm(&parts);
  // strptime accepts missing digits and February 30, so the time must print as it was written.
  if (local < 0 ||
      !rest.starts_with(TimeText(static_cast<Micros>(local) * kSecond).substr(0, kSecondEnd))) {
    return std::nullopt;
  }
  rest.erase(0, kSecondEnd);
  Micros fraction = 0;
  if (const std::size_t end = std::min(rest.find_first_not_of("0123456789", 1), rest.size());
      rest.starts_with('.') && end > 1) {
    fraction = std::stoul((rest.substr(1, end - 1) + "00000").substr(0, 6));
    rest.erase(0, end);
  }
  rest.erase(0, rest.starts_with(' ') ? 1 : 0);
  rest = rest == "Z" || rest == "z" || rest == "UTC" ? "+0000" : rest;
  std::tm zone{};
  if (rest.size() < 5 || rest.find_first_of("+-") != 0 ||
      ::strptime(rest.c_str(), "%z", &zone) != rest.c_str() + rest.size() ||
      std::abs(zone.tm_gmtoff) >= 24L * 3600 || local < zone.tm_gmtoff) {
    return std::nullopt;
  }
  return static_cast<Micros>(local - zone.tm_gmtoff) * kSecond + fraction;
}

}  // namespace cairn::text
