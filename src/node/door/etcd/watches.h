#pragma once
// What the watch streams of one port share. It belongs to the thread of the port.

#include <cstddef>

#include "core/engine/budget.h"
#include "node/door/etcd/pace.h"

namespace cairn::door::etcd {

inline constexpr std::size_t kMostWatchesOfAPort = 20'000;

struct Watches {
  Pace pace = {};
  engine::Budget budget = engine::Budget(kMostWatchesOfAPort);  ///< Limits the number of watches.
};

}  // namespace cairn::door::etcd
