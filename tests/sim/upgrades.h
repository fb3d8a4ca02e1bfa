#pragma once
// What an operator does to raise the cluster version, and what the cluster must do then.

#include <cstdint>
#include <optional>
#include <string>

#include "sim/world.h"

namespace cairn::sim {

/// Restarts one node that runs another release with this one.
void ReplaceProgram(World* world, Release release, std::uint64_t dice);
/// Asks any node for the upgrade, several times. Before that it may replace all programs, or kill a node,
/// which it mostly leaves out.
void TryUpgrade(World* world, std::uint64_t dice);

// These return nothing, or a sentence about a breach. They require that no fault is under way.

/// Installs the present release everywhere, and waits until a leader has raised the cluster to the floor.
[[nodiscard]] std::optional<std::string> FinishUpgrade(World* world, bool on_full_disks = false);
/// Exceeds a limit of version 1: the value of a put, the keys of a delete, or those of a lease. The request
/// must be refused before the upgrade, and take one revision after it. Requires: the version is 1.
[[nodiscard]] std::optional<std::string> OutgrowFirstVersion(World* world);

}  // namespace cairn::sim
