#pragma once
// Warns of wrong clocks: of this node's, if it differs from a quorum's, and of a chain whose block times are
// in the future (R11). Agreement does not depend on clocks, but the operator must know.

#include <cstdint>
#include <optional>
#include <string>

#include "base/common/types.h"

namespace cairn::node {

class ClockWatch {
 public:
  /// `ahead` and `skew` are those of api::ReplicaStatus. Returns a message for the log if one of them is too
  /// large, at most once in ten minutes. `now` is monotonic.
  std::optional<std::string> Complaint(Micros ahead, std::int64_t skew, Micros now);
  /// The message, as long as it is true.
  [[nodiscard]] const std::optional<std::string>& words() const { return words_; }

 private:
  std::optional<std::string> words_;
  Micros complained_at_ = 0;
  std::optional<Micros> skewed_since_;
};

}  // namespace cairn::node
