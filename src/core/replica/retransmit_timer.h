#pragma once
// Times the retransmission of a leader's or follower's log position. The first message may have
// been lost with its connection. If it is only late, retransmissions delay each other on a lossy
// network, so the interval doubles for as long as the position stays the same.

#include <algorithm>

#include "base/common/ballot.h"
#include "base/common/types.h"

namespace cairn::replica {

class RetransmitTimer {
 public:
  /// How far a log reaches, or how far it matches the log of the ballot's leader.
  struct Position {
    Ballot ballot;
    Slot slot = 0;

    friend bool operator==(const Position&, const Position&) = default;
  };

  [[nodiscard]] bool IsDue(const Position& position, Micros min_interval, Micros now) const {
    return sent_at_ == 0 || now >= sent_at_ + Interval(position, min_interval);
  }
  void OnSent(const Position& position, Micros min_interval, Micros now) {
    interval_ = std::min(2 * Interval(position, min_interval), kMaxInterval);
    sent_at_ = now;
    position_ = position;
  }

 private:
  static constexpr Micros kMaxInterval = 2'000'000;

  [[nodiscard]] Micros Interval(const Position& position, Micros min_interval) const {
    return position == position_ ? std::max(min_interval, interval_) : min_interval;
  }

  Position position_;
  Micros sent_at_ = 0;
  Micros interval_ = 0;  // Applies while the position is unchanged.
};

}  // namespace cairn::replica
