#pragma once
// Records when a slow message from each peer last made progress. The answer to a request may be
// that message or be queued behind it, so the request's timeout runs from the last progress.

#include <algorithm>
#include <array>

#include "base/common/types.h"

namespace cairn::replica {

class Arrivals {
 public:
  static constexpr NodeId kAnyPeer = 0;
  /// A peer that keeps sending can delay a timeout by this much at most.
  static constexpr Micros kLongestDelay = 120 * kSecond;

  void Note(NodeId peer, Micros at) {
    at_.at(peer) = std::max(at_.at(peer), at);
    at_[kAnyPeer] = std::max(at_[kAnyPeer], at);
  }
  /// Returns the time from which the timeout of a request to the peer runs.
  [[nodiscard]] Micros Since(NodeId peer, Micros asked_at) const {
    return std::clamp(at_.at(peer), asked_at, asked_at + kLongestDelay);
  }
  /// Returns whether a message has made progress within `timeout`, and may still delay the answer.
  [[nodiscard]] bool IsArriving(NodeId peer, Micros asked_at, Micros timeout, Micros now) const {
    return peer != kAnyPeer && at_.at(peer) != 0 &&
           now < std::min(at_.at(peer), asked_at + kLongestDelay) + timeout;
  }

 private:
  std::array<Micros, kMaxNodes + 1> at_ = {};
};

}  // namespace cairn::replica
