#pragma once
// The CPU time that a turn may spend, in total and on each kind of work, so that a turn ends within
// 20 ms whatever clients request. The simulator uses the same numbers (tests/sim/labour.h).

#include <cstddef>

#include "base/common/types.h"

namespace cairn::engine {

/// For receiving messages from peers, and then from clients.
inline constexpr Micros kPeerTimeBudget = 3'000;
inline constexpr Micros kClientTimeBudget = 2'000;
/// For calls that are served from stored data. Calls::EndTurn gives each of its stages half.
inline constexpr Micros kQueryTimeBudget = 3'000;
/// For building the version index before a call needs it.
inline constexpr Micros kBackgroundTimeBudget = 1'000;
/// After this time, the event loop polls for events instead of running another turn at once.
inline constexpr Micros kTurnTimeBudget = 2'000;
/// How many block requests from peers may be queued; further ones are dropped and must be repeated.
/// Each turn serves one request, and reads up to kMaxCatchUpBytes for it.
inline constexpr std::size_t kMaxQueuedBlockRequests = 16;

/// Limits a kind of work to 1/16 of the time, however often the loop runs. Times are monotonic.
class DutyCycleLimiter {
 public:
  [[nodiscard]] bool IsDue(Micros now) const { return now >= next_due_; }
  void RecordWork(Micros start, Micros end) { next_due_ = end + 15 * (end - start); }

 private:
  Micros next_due_ = 0;
};

}  // namespace cairn::engine
