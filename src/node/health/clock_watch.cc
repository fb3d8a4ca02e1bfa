#include "node/health/clock_watch.h"

#include <fmt/format.h>

namespace cairn::node {
namespace {

// Unsynchronized clocks commonly differ by a few seconds.
constexpr Micros kTooFar = 10 * kSecond;
constexpr Micros kClockComplaintEvery = 600 * kSecond;
// Heartbeats that were queued, for example while this node was paused, briefly look like skew.
constexpr Micros kSkewLasts = 3 * kSecond;

std::string Duration(Micros duration) {
  const Micros seconds = duration / kSecond;
  return seconds < 7200         ? fmt::format("{} seconds", seconds)
         : seconds < 2 * 86'400 ? fmt::format("{:.1f} hours", static_cast<double>(seconds) / 3600)
                                : fmt::format("{} days", seconds / 86'400);
}

}  // namespace

std::optional<std::string> ClockWatch::Complaint(Micros ahead, std::int64_t skew, Micros now) {
  const auto distance = static_cast<Micros>(skew < 0 ? -(skew + 1) : skew);
  skewed_since_ = distance > kTooFar ? std::optional(skewed_since_.value_or(now)) : std::nullopt;
  if (skewed_since_ && now - *skewed_since_ >= kSkewLasts) {
    words_ = fmt::format(
        "this node's clock is {} {} the clocks of the other voters. Compare the clocks of all "
        "nodes and correct them (timedatectl shows whether a clock is synchronized). Blocks get "
        "the "
        "majority's time meanwhile",
        Duration(distance), skew < 0 ? "behind" : "ahead of");
  } else if (ahead > kTooFar && !skewed_since_) {
    words_ = fmt::format(
        "the time of the newest block is {} ahead of this node's clock. Compare the clocks of all "
        "nodes and correct them (timedatectl shows whether a clock is synchronized). If they are "
        "right, an earlier clock was wrong: block times advance at half speed until the clocks "
        "have "
        "caught up, and nothing is lost",
        Duration(ahead));
  } else {
    words_.reset();
    return std::nullopt;
  }
  if (complained_at_ != 0 && now - complained_at_ < kClockComplaintEvery) {
    return std::nullopt;
  }
  complained_at_ = now;
  return words_;
}

}  // namespace cairn::node
