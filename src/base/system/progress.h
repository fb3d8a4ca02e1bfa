#pragma once
// A terminal line that shows the progress of a long task. Short tasks show nothing.

#include <cstdint>
#include <functional>
#include <iosfwd>
#include <string>

#include "base/common/types.h"

namespace cairn::system {

class ProgressLine {
 public:
  /// Does not own `terminal`. If it is null, nothing is shown.
  explicit ProgressLine(std::ostream* terminal, Micros interval = kSecond / 4);
  /// Erases the line.
  ~ProgressLine();
  ProgressLine(const ProgressLine&) = delete;
  ProgressLine& operator=(const ProgressLine&) = delete;

  /// Returns standard error if it is a terminal, otherwise null.
  [[nodiscard]] static std::ostream* Terminal();
  /// Redraws the line, and calls `line`, at most once per interval. No percentage if `total` is 0.
  void Show(std::uint64_t done, std::uint64_t total, const std::function<std::string()>& line);
  void Erase();

 private:
  std::ostream* terminal_;
  Micros interval_;
  Micros next_redraw_;
  bool shown_ = false;
};

}  // namespace cairn::system
