#pragma once
// The check that the nodes find a wrong state by themselves (core/replica/state_comparison.h).

#include <optional>
#include <string>
#include <string_view>

#include "sim/world.h"

namespace cairn::sim {

inline constexpr std::string_view kStrayKey = "!stray";

/// Puts kStrayKey through the store, because reads skip a row in a known gap (core/kv/store.h). The undo log
/// does not record this put.
void PutStrayKey(const kv::StateMachine& machine);

/// Gives one node a wrong state, and then lets the cluster restart it, ask for a comparison, or apply a
/// request whose outcome differs there. Returns a breach unless that node rebuilds its state. Does nothing
/// unless three voters run the newest release. Requires: the cluster has converged, and no fault is active.
[[nodiscard]] std::optional<std::string> FindsAWrongState(World* world);

/// Deletes the key that World::AddStrayKey has put at one node. All other nodes lack that key.
void DeleteStrayKey(World* world);

}  // namespace cairn::sim
