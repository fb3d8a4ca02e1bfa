#pragma once
// How much processor time a turn of a node's loop may take, in total and for each kind of work, so
// that a turn ends within 20 ms whatever clients ask. The simulator's nodes use the same numbers
// (tests/sim/labour.h).

#include <cstddef>

#include "base/common/types.h"

namespace cairn::engine {

/// Microseconds that a turn may spend on taking messages from peers, and then from clients.
inline constexpr Micros kPeersTime = 3'000;
inline constexpr Micros kClientsTime = 2'000;
/// Microseconds for the questions that are answered from durable data.
inline constexpr Micros kQuestionsTime = 3'000;
/// Microseconds that a turn spends on what may be of use later.
inline constexpr Micros kAheadTime = 1'000;
/// Microseconds after which a turn begins no further step.
inline constexpr Micros kTurnTime = 2'000;
/// Chunks of catch-up that may wait, each of which reads up to kMaxCatchUpBytes in a turn of its
/// own. A node that asks for more than this at once has to ask again.
inline constexpr std::size_t kMostServes = 16;

/// Lets a kind of work take a sixteenth of the time, however often the loop turns. Times are monotonic.
class SmallShare {
 public:
  [[nodiscard]] bool IsDue(Micros now) const { return now >= next_; }
  void Took(Micros began, Micros ended) { next_ = ended + 15 * (ended - began); }

 private:
  Micros next_ = 0;
};

}  // namespace cairn::engine
