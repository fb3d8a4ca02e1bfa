#pragma once
// What admins and clients do to prune the chain, and what the cluster must do then.

#include <cstdint>
#include <optional>
#include <string>

#include "sim/world.h"

namespace cairn::sim {

// These three ask any node, several times.

/// Sets any policy.
void TryRetain(World* world, std::uint64_t dice);
void TryPrune(World* world, std::uint64_t dice);
/// Compacts up to the revision of a node, or a little below it.
void TryCompact(World* world, std::uint64_t dice);

/// Orders a prune, with all disks below their reserve if `full` is set. All nodes must move their bases and
/// keep no needless file, and none may have a wrong state afterwards. Returns nothing, or a sentence about a
/// breach. Requires: no fault is under way, and the nodes have converged at cluster version 3.
[[nodiscard]] std::optional<std::string> FinishPruning(World* world, bool full,
                                                       bool may_repeat = true);

}  // namespace cairn::sim
