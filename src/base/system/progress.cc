#include "base/system/progress.h"

#include <unistd.h>

#include <algorithm>
#include <iostream>
#include <utility>

#include "base/system/clock.h"

namespace cairn::system {

Progress::Progress(std::ostream* terminal, Micros every)
    : terminal_(terminal), every_(every), next_(MonotonicNow() + every) {}

Progress::~Progress() { Erase(); }

std::ostream* Progress::Terminal() { return ::isatty(STDERR_FILENO) == 1 ? &std::cerr : nullptr; }

void Progress::Show(std::uint64_t done, std::uint64_t all,
                    const std::function<std::string()>& line) {
  if (terminal_ == nullptr || MonotonicNow() < next_) {
    return;
  }
  const std::string part = all == 0 ? "" : std::to_string(std::min(done, all) * 100 / all) + "%: ";
  *terminal_ << "\r" + part + line() + "\x1b[K" << std::flush;
  next_ = MonotonicNow() + every_;
  shown_ = true;
}

void Progress::Erase() {
  if (std::exchange(shown_, false)) {
    *terminal_ << "\r\x1b[K" << std::flush;
  }
}

}  // namespace cairn::system
