#pragma once
// What an operator does to change the members, and what the cluster must do then.

#include <cstdint>
#include <optional>
#include <string>

#include "sim/world.h"

namespace cairn::sim {

/// The call that names this state of the node's present machine.
[[nodiscard]] api::ManageCall OrderFor(const World& world, api::ManageCall::Kind kind, NodeId node);

/// Adds, promotes, updates, removes or replaces any node, by asking any node several times. A machine is
/// mostly switched off as soon as its removal is acknowledged. Waits until the chain has a table.
void TryChange(World* world, std::uint64_t dice);
/// From now on, a fault often hits a leader that has just proposed a change of voters.
void AmbushChanges(World* world, std::uint64_t dice);

// These return nothing, or a sentence about a breach. They require that no fault is under way.

/// Switches the machine on, and waits until it votes.
[[nodiscard]] std::optional<std::string> AddVoter(World* world, NodeId node);
/// Removes the node, and switches it off.
[[nodiscard]] std::optional<std::string> Retire(World* world, NodeId node);
/// Restarts all nodes, and ends each learner and each removed node in one way or the other. Then the cluster
/// must add one more voter and remove its leader. Afterwards all machines that are on are voters.
[[nodiscard]] std::optional<std::string> FinishChanges(World* world);

}  // namespace cairn::sim
