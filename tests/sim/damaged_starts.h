#pragma once
// All nodes start with damage at once, so that none can run before it has got something from another.

#include <optional>
#include <string>

#include "sim/world.h"

namespace cairn::sim {

/// Returns whether the cluster has two or more members that share two or more decided blocks above their
/// bases. Draws no random number.
[[nodiscard]] bool CanAllStartDamaged(const World& world);

/// Kills all nodes, and gives each a different rotten block or part of its base. They must repair each other,
/// and none may give up its incarnation. Returns nothing, or a sentence about a breach. Requires: no fault is
/// under way, and the nodes have converged. Reports a failure unless CanAllStartDamaged.
[[nodiscard]] std::optional<std::string> AllStartDamaged(World* world);

}  // namespace cairn::sim
