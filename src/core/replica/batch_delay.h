#pragma once
// How long a leader gathers requests before it seals the next block. Every block costs each node a
// sync and some messages, even if it holds few requests.
//
// Clients that wait for their answers send their next requests together, when a block is decided,
// but not at the same instant. If the leader sealed at once, each block would hold only the first
// few of them, again and again. So after a decision the leader waits for a short time, until as many
// requests are queued as were open at the decision.
//
// Where nobody is expected back, requests may still come so often that this short time brings
// several. Then the leader lets it pass between two blocks.
//
// Either wait is tried less and less often while it is in vain.

#include <algorithm>
#include <cstddef>

#include "base/common/types.h"

namespace cairn::replica {

/// Something that may be in vain. It is tried less and less often while it is.
class Attempts {
 public:
  /// Call it once at each occasion.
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
  std::size_t skip_ = 0;  // occasions
};

class BatchDelay {
 public:
  /// Blocks were decided while `open` requests were open, the decided ones included.
  void Decided(std::size_t open) {
    if (returns_.Due()) {
      goal_ = std::min(open, kEnough);
      until_ = 0;
    }
  }
  /// Call it before Holds. A wait begins at the next call after a decision: its answers are out.
  void Advance(Micros now) {
    if (until_ == 0) {
      until_ = now + kLongest;
    }
    now_ = now;
  }
  /// Whether the leader should wait for more requests.
  [[nodiscard]] bool Holds(std::size_t queued) const {
    return goal_ > 1 ? queued < goal_ && now_ < until_
                     : paces_ && queued < kEnough && now_ < sealed_at_ + kLongest;
  }
  /// A block is sealed while `queued` requests are in the queue.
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
  /// With this many requests in a block, each one's share of its cost is small enough.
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

  Attempts returns_;      // waits for clients that come back
  std::size_t goal_ = 0;  // 0, 1: nobody is expected back
  Micros until_ = 0;      // 0: the wait for them has not begun

  Attempts intervals_;  // waits between two blocks
  bool paces_ = false;
  Micros sealed_at_ = 0;
  bool often_ = false;     // more than three requests in twice the longest wait
  std::size_t count_ = 0;  // requests in blocks since count_since_
  Micros count_since_ = 0;
};

}  // namespace cairn::replica
