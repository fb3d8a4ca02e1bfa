#pragma once
// All nodes start with damage at once, so that none can run before it has got something from another.

#include <optional>
#include <string>

#include "sim/world.h"

namespace cairn::sim {

/// Kills all nodes, and gives each a different rotten block or part of its base. They must repair each other,
/// and none may give up its incarnation. Returns nothing, or a sentence about a breach. Requires: no fault is
/// under way, and the nodes have converged.
[[nodiscard]] std::optional<std::string> AllStartDamaged(World* world);

}  // namespace cairn::sim
