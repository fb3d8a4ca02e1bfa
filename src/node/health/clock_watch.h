#pragma once
// Compares block times with this node's clock. Time enters through blocks only and never goes back
// (R11), so one leader with a clock too far ahead leaves the chain ahead of all other clocks. No
// rule depends on this, and block time still advances (Replica::BlockTime), but the operator must
// know.

#include <optional>
#include <string>

#include "common/types.h"

namespace cairn::node {

class ClockWatch {
 public:
  /// `ahead` is how far the newest block's time is ahead of this node's clock (0: it is not).
  /// Returns a sentence for the log if that is too much, at most once in ten minutes. `now` is
  /// monotonic.
  std::optional<std::string> Complaint(Micros ahead, Micros now);
  /// The sentence, as long as it is true.
  [[nodiscard]] const std::optional<std::string>& words() const { return words_; }

 private:
  std::optional<std::string> words_;
  Micros complained_at_ = 0;
};

}  // namespace cairn::node
