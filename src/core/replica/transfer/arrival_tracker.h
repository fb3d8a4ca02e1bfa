#pragma once
// Records when a slow message from each peer last made progress. The answer to a request may be
// that message or be queued behind it, so the request's timeout runs from the last progress.

#include <algorithm>
#include <array>

#include "base/common/types.h"

namespace cairn::replica {

class ArrivalTracker {
 public:
  static constexpr NodeId kAnyPeer = 0;
  /// A peer that keeps sending can delay a timeout by this much at most.
  static constexpr Micros kMaxExtension = 120 * kSecond;

  void Record(NodeId peer, Micros time) {
    last_progress_.at(peer) = std::max(last_progress_.at(peer), time);
    last_progress_[kAnyPeer] = std::max(last_progress_[kAnyPeer], time);
  }
  /// Returns the time from which the timeout of a request to the peer runs.
  [[nodiscard]] Micros TimeoutStart(NodeId peer, Micros asked_at) const {
    return std::clamp(last_progress_.at(peer), asked_at, asked_at + kMaxExtension);
  }
  /// Returns whether a message has made progress within `timeout`, and may still delay the answer.
  [[nodiscard]] bool IsArriving(NodeId peer, Micros asked_at, Micros timeout, Micros now) const {
    return peer != kAnyPeer && last_progress_.at(peer) != 0 &&
           now < std::min(last_progress_.at(peer), asked_at + kMaxExtension) + timeout;
  }

 private:
  std::array<Micros, kMaxNodes + 1> last_progress_ = {};
};

}  // namespace cairn::replica
