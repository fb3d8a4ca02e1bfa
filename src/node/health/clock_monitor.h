#pragma once
// Warns if this node's clock differs from a quorum's, or if the chain's block times are in the
// future. Agreement does not depend on clocks, but the operator should know.

#include <cstdint>
#include <optional>
#include <string>

#include "base/common/types.h"

namespace cairn::node {

class ClockMonitor {
 public:
  /// Returns a warning to log, at most once in ten minutes. `ahead` is the newest block's time
  /// minus this node's clock, or 0, and `skew` is this clock minus a quorum's. `now` is monotonic.
  std::optional<std::string> Poll(Micros ahead, std::int64_t skew, Micros now);
  /// Returns the current warning for as long as the problem lasts.
  [[nodiscard]] const std::optional<std::string>& warning() const { return warning_; }

 private:
  std::optional<std::string> warning_;
  Micros warned_at_ = 0;
  std::optional<Micros> skewed_since_;
};

}  // namespace cairn::node
