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
class AttemptBackoff {
 public:
  /// Call it once per opportunity.
  [[nodiscard]] bool ShouldTry() {
    if (skips_left_ > 0) {
      --skips_left_;
      return false;
    }
    return true;
  }
  void Record(bool was_futile) {
    backoff_ = was_futile ? std::min(2 * backoff_ + 1, kMaxSkips) : 0;
    skips_left_ = backoff_;
  }

 private:
  static constexpr std::size_t kMaxSkips = 255;

  std::size_t backoff_ = 0;
  std::size_t skips_left_ = 0;
};

class BatchDelay {
 public:
  /// Records a decision. `open_requests` includes the requests that were just decided.
  void OnDecided(std::size_t open_requests) {
    if (return_backoff_.ShouldTry()) {
      target_ = std::min(open_requests, kFullBatch);
      deadline_ = 0;
    }
  }
  /// Call it before ShouldWait. The first call after a decision starts the wait, because the
  /// answers have been sent by then.
  void Advance(Micros now) {
    if (deadline_ == 0) {
      deadline_ = now + kMaxDelay;
    }
    now_ = now;
  }
  [[nodiscard]] bool ShouldWait(std::size_t queued) const {
    return target_ > 1 ? queued < target_ && now_ < deadline_
                       : is_pacing_ && queued < kFullBatch && now_ < sealed_at_ + kMaxDelay;
  }
  /// Records that a block is sealed while `queued` requests are in the queue.
  void OnSeal(std::size_t queued) {
    if (target_ > 1) {
      return_backoff_.Record(2 * queued < target_);
    } else if (is_pacing_) {
      pacing_backoff_.Record(queued == 1);
    }
    UpdateRate(queued);
    target_ = 0;
    sealed_at_ = now_;
    is_pacing_ = is_rate_high_ && pacing_backoff_.ShouldTry();
  }

 private:
  /// With this many requests in a block, the cost per request is low enough not to wait for more.
  static constexpr std::size_t kFullBatch = 64;
  /// Microseconds. A nearby client needs a fraction of this, and a futile wait does little harm.
  static constexpr Micros kMaxDelay = 1'000;
  static constexpr Micros kRateWindow = 20 * kMaxDelay;

  void UpdateRate(std::size_t requests) {
    window_requests_ += requests;
    const Micros time = now_ - window_start_;
    if (time >= kRateWindow) {
      is_rate_high_ = 2 * kMaxDelay * static_cast<Micros>(window_requests_) > 3 * time;
      window_requests_ = 0;
      window_start_ = now_;
    }
  }

  Micros now_ = 0;

  AttemptBackoff return_backoff_;
  std::size_t target_ = 0;  // Requests expected back; 0 and 1 mean no wait.
  Micros deadline_ = 0;     // 0 until the wait for returning clients begins.

  AttemptBackoff pacing_backoff_;
  bool is_pacing_ = false;
  Micros sealed_at_ = 0;
  bool is_rate_high_ = false;        // More than 1.5 requests per kMaxDelay.
  std::size_t window_requests_ = 0;  // Requests sealed since window_start_.
  Micros window_start_ = 0;
};

}  // namespace cairn::replica
