#pragma once
// How long a client waits where no option (options.h) applies, with the reason for each.

#include <algorithm>

#include "base/common/types.h"
#include "client/options.h"

namespace cairn::client {

/// How often a wait checks whether the connection is up.
inline constexpr Micros kSlice = 10'000;
/// A node without a leader waits for one before it refuses (paxos::Timing: silence and park).
inline constexpr Micros kRefusalTime = 1'000'000;

/// The pause before the next node is asked; `last` is the previous pause (0: none). It is short at
/// first, because a change of leaders takes little time. Then it grows, to spare nodes that can't
/// serve.
[[nodiscard]] inline Micros NextPause(Micros last) {
  return std::clamp<Micros>(2 * last, 2'000, 200'000);
}

/// The pause before the next look at something that has been awaited for so long. It adds at most a quarter
/// to a short wait.
[[nodiscard]] inline Micros PollPause(Micros waited) {
  return std::clamp<Micros>(waited / 4, 2'000, 100'000);
}

/// How long a connected node has to answer a Hello. With a short timeout there is still time for a
/// second and a third node.
[[nodiscard]] inline Micros HelloTime(const Options& options) {
  return std::min(options.hello_timeout, std::max<Micros>(options.timeout / 3, 50'000));
}

}  // namespace cairn::client
