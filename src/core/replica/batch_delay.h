#pragma once
// Decides how long a leader collects requests before it seals the next block. Every block costs
// each node a sync and some messages, even if it holds few requests.
//
// Clients that wait for their answers send their next requests soon after a block is decided, but
// not at the same instant. A leader that sealed at once would catch only the first few of them
// every time. So after a decision it waits briefly, until as many requests are queued as were open
// at the decision.
//
// If no client is expected back but the request rate is high, the leader paces instead: it leaves
// the same short delay between two blocks. Both kinds of wait back off while they are futile.

#include <algorithm>
#include <cstddef>

#include "base/common/types.h"

namespace cairn::replica {

/// Skips exponentially more opportunities to try something while the attempts are futile.
class Attempts {
 public:
  /// Call it once per opportunity.
  [[nodiscard]] bool Due() {
    if (skip_ > 0) {
      --skip_;
      return false;
    }
    return true;
  }
  void Note(bool in_vain) {
    misses_ = in_vain ? std::min(2 * misses_ + 1, kMostMisses) : 0;
    skip_ = misses_;
  }

 private:
  static constexpr std::size_t kMostMisses = 255;

  std::size_t misses_ = 0;
  std::size_t skip_ = 0;
};

class BatchDelay {
 public:
  /// Records a decision. `open_requests` includes the requests that were just decided.
  void Decided(std::size_t open) {
    if (returns_.Due()) {
      goal_ = std::min(open, kEnough);
      until_ = 0;
    }
  }
  /// Call it before ShouldWait. The first call after a decision starts the wait, because the
  /// answers have been sent by then.
  void Advance(Micros now) {
    if (until_ == 0) {
      until_ = now + kLongest;
    }
    now_ = now;
  }
  [[nodiscard]] bool Holds(std::size_t queued) const {
    return goal_ > 1 ? queued < goal_ && now_ < until_
                     : paces_ && queued < kEnough && now_ < sealed_at_ + kLongest;
  }
  /// Records that a block is sealed while `queued` requests are in the queue.
  void Seal(std::size_t queued) {
    if (goal_ > 1) {
      returns_.Note(2 * queued < goal_);
    } else if (paces_) {
      intervals_.Note(queued == 1);
    }
    Count(queued);
    goal_ = 0;
    sealed_at_ = now_;
    paces_ = often_ && intervals_.Due();
  }

 private:
  /// With this many requests in a block, the cost per request is low enough not to wait for more.
  static constexpr std::size_t kEnough = 64;
  /// Microseconds. A nearby client needs a fraction of this, and a futile wait does little harm.
  static constexpr Micros kLongest = 1'000;
  static constexpr Micros kCountTime = 20 * kLongest;

  void Count(std::size_t requests) {
    count_ += requests;
    const Micros time = now_ - count_since_;
    if (time >= kCountTime) {
      often_ = 2 * kLongest * static_cast<Micros>(count_) > 3 * time;
      count_ = 0;
      count_since_ = now_;
    }
  }

  Micros now_ = 0;

  Attempts returns_;
  std::size_t goal_ = 0;  // Requests expected back; 0 and 1 mean no wait.
  Micros until_ = 0;      // 0 until the wait for returning clients begins.

  Attempts intervals_;
  bool paces_ = false;
  Micros sealed_at_ = 0;
  bool often_ = false;     // More than 1.5 requests per kMaxDelay.
  std::size_t count_ = 0;  // Requests sealed since window_start_.
  Micros count_since_ = 0;
};

}  // namespace cairn::replica
