#include "base/system/progress.h"

#include <unistd.h>

#include <algorithm>
#include <iostream>
#include <utility>

#include "base/system/clock.h"

namespace cairn::system {

ProgressLine::ProgressLine(std::ostream* terminal, Micros interval)
    : terminal_(terminal), interval_(interval), next_redraw_(MonotonicNow() + interval) {}

ProgressLine::~ProgressLine() { Erase(); }

std::ostream* ProgressLine::Terminal() {
  return ::isatty(STDERR_FILENO) == 1 ? &std::clog : nullptr;
}

void ProgressLine::Show(std::uint64_t done, std::uint64_t total,
                        const std::function<std::string()>& line) {
  if (terminal_ == nullptr || MonotonicNow() < next_redraw_) {
    return;
  }
  const std::string percent =
      total == 0 ? "" : std::to_string(std::min(done, total) * 100 / total) + "%: ";
  *terminal_ << "\r" + percent + line() + "\x1b[K" << std::flush;
  next_redraw_ = MonotonicNow() + interval_;
  shown_ = true;
}

void ProgressLine::Erase() {
  if (std::exchange(shown_, false)) {
    *terminal_ << "\r\x1b[K" << std::flush;
  }
}

}  // namespace cairn::system
