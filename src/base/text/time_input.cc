#include "base/text/time_input.h"

#include <chrono>
#include <cstdint>

namespace cairn::text {
namespace {

/// Takes the parts of a time from the front of a text. After a part that is not there, ok() is false.
class TimeReader {
 public:
  explicit TimeReader(std::string_view text) : rest_(text) {}

  /// Takes one of the characters, if it comes next.
  bool Skip(std::string_view any) {
    const bool is_next = !rest_.empty() && any.find(rest_.front()) != std::string_view::npos;
    rest_.remove_prefix(is_next ? 1 : 0);
    return is_next;
  }
  /// A number of so many digits, up to `most`, behind one of the characters of `mark`, if it has any.
  int Number(std::string_view mark, int digits, int most) {
    ok_ = (mark.empty() || Skip(mark)) && ok_;
    int number = 0;
    for (; digits > 0 && HasDigit(); --digits, rest_.remove_prefix(1)) {
      number = 10 * number + (rest_.front() - '0');
    }
    ok_ = ok_ && digits == 0 && number <= most;
    return number;
  }
  [[nodiscard]] bool HasDigit() const {
    return !rest_.empty() && rest_.front() >= '0' && rest_.front() <= '9';
  }
  [[nodiscard]] std::string_view rest() const { return rest_; }
  [[nodiscard]] bool ok() const { return ok_; }

 private:
  std::string_view rest_;
  bool ok_ = true;
};

}  // namespace

std::optional<Micros> ParseTime(std::string_view text) {
  TimeReader in(text);
  const std::chrono::year_month_day date{
      std::chrono::year(in.Number("", 4, 9999)),
      std::chrono::month(static_cast<unsigned>(in.Number("-", 2, 12))),
      std::chrono::day(static_cast<unsigned>(in.Number("-", 2, 31)))};
  std::int64_t minutes = std::int64_t{60} * in.Number("Tt ", 2, 23);
  minutes += in.Number(":", 2, 59);
  std::int64_t micros = in.Skip(":") ? std::int64_t{1'000'000} * in.Number("", 2, 59) : 0;
  if (in.Skip(".")) {
    for (std::int64_t unit = 100'000; unit == 100'000 || in.HasDigit(); unit /= 10) {
      micros += unit * in.Number("", 1, 9);
    }
  }
  in.Skip(" ");
  if (in.rest() != "Z" && in.rest() != "z" && in.rest() != "UTC") {
    const int sign = in.rest().starts_with('-') ? 1 : -1;
    std::int64_t offset = std::int64_t{60} * in.Number("+-", 2, 23);
    in.Skip(":");
    offset += in.Number("", 2, 59);
    minutes += sign * offset;
    if (!in.rest().empty()) {
      return std::nullopt;
    }
  }
  if (!in.ok() || !date.ok()) {
    return std::nullopt;
  }
  minutes += std::int64_t{24} * 60 * std::chrono::sys_days(date).time_since_epoch().count();
  return minutes < 0 ? std::nullopt
                     : std::optional(static_cast<Micros>(minutes * 60'000'000 + micros));
}

}  // namespace cairn::text
