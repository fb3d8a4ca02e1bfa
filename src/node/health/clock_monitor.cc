#include "node/health/clock_monitor.h"

#include <fmt/format.h>

namespace cairn::node {
namespace {

// Unsynchronized clocks commonly differ by a few seconds.
constexpr Micros kMaxClockOffset = 10 * kSecond;
constexpr Micros kClockWarningInterval = 600 * kSecond;
// Heartbeats that were queued, for example while this node was paused, briefly look like skew.
constexpr Micros kMinSkewDuration = 3 * kSecond;

std::string FormatClockOffset(Micros duration) {
  const Micros seconds = duration / kSecond;
  return seconds < 7200         ? fmt::format("{} seconds", seconds)
         : seconds < 2 * 86'400 ? fmt::format("{:.1f} hours", static_cast<double>(seconds) / 3600)
                                : fmt::format("{} days", seconds / 86'400);
}

}  // namespace

std::optional<std::string> ClockMonitor::Poll(Micros ahead, std::int64_t skew, Micros now) {
  const auto distance = static_cast<Micros>(skew < 0 ? -(skew + 1) : skew);
  skewed_since_ =
      distance > kMaxClockOffset ? std::optional(skewed_since_.value_or(now)) : std::nullopt;
  if (skewed_since_ && now - *skewed_since_ >= kMinSkewDuration) {
    warning_ = fmt::format(
        "this node's clock is {} {} the clocks of the other voters. Compare the clocks of all "
        "nodes and correct them (timedatectl shows whether a clock is synchronized). Blocks get "
        "the "
        "majority's time meanwhile",
        FormatClockOffset(distance), skew < 0 ? "behind" : "ahead of");
  } else if (ahead > kMaxClockOffset && !skewed_since_) {
    warning_ = fmt::format(
        "the time of the newest block is {} ahead of this node's clock. Compare the clocks of all "
        "nodes and correct them (timedatectl shows whether a clock is synchronized). If they are "
        "right, an earlier clock was wrong: block times advance at half speed until the clocks "
        "have "
        "caught up, and nothing is lost",
        FormatClockOffset(ahead));
  } else {
    warning_.reset();
    return std::nullopt;
  }
  if (warned_at_ != 0 && now - warned_at_ < kClockWarningInterval) {
    return std::nullopt;
  }
  warned_at_ = now;
  return warning_;
}

}  // namespace cairn::node
