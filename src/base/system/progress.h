#pragma once
// One line on a terminal that shows how far a long piece of work is. Short work shows nothing.

#include <cstdint>
#include <functional>
#include <iosfwd>
#include <string>

#include "base/common/types.h"

namespace cairn::system {

class Progress {
 public:
  /// `terminal` is not owned; null: nothing is shown.
  explicit Progress(std::ostream* terminal, Micros every = kSecond / 4);
  /// Erases the line.
  ~Progress();
  Progress(const Progress&) = delete;
  Progress& operator=(const Progress&) = delete;

  /// Standard error if it is a terminal, else null.
  [[nodiscard]] static std::ostream* Terminal();
  /// Calls `line` only when it is time for a new one. The percentage is left out if `all` is 0.
  void Show(std::uint64_t done, std::uint64_t all, const std::function<std::string()>& line);
  void Erase();

 private:
  std::ostream* terminal_;
  Micros every_;
  Micros next_;
  bool shown_ = false;
};

}  // namespace cairn::system
