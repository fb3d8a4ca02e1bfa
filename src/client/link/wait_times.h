#pragma once
// The client's intervals and backoffs that have no option in options.h.

#include <algorithm>

#include "base/common/types.h"
#include "client/options.h"

namespace cairn::client {

inline constexpr Micros kConnectionCheckInterval = 10'000;
/// A node without a leader may wait this long for one before it refuses a request (paxos::Timing).
inline constexpr Micros kMaxRefusalDelay = 1'000'000;

/// Returns the pause before the next attempt, given the previous pause (initially 0). It starts
/// short because a leader change is quick, and grows to spare nodes that can't serve.
[[nodiscard]] inline Micros NextBackoff(Micros last) {
  return std::clamp<Micros>(2 * last, 2'000, 200'000);
}

/// Returns the pause before the next poll, after waiting for `waited`. It lengthens a short wait by
/// about a quarter at most.
[[nodiscard]] inline Micros PollInterval(Micros waited) {
  return std::clamp<Micros>(waited / 4, 2'000, 100'000);
}

/// Returns how long a connected node has to answer a Hello. Even a short overall timeout leaves
/// time for a second and a third node.
[[nodiscard]] inline Micros HelloTimeout(const Options& options) {
  return std::min(options.hello_timeout, std::max<Micros>(options.timeout / 3, 50'000));
}

}  // namespace cairn::client
