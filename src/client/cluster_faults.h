#pragma once
// Cluster-wide fault injection, built from calls to single nodes. Both functions skip nodes that
// are down, and return a report for the user.

#include <string>
#include <vector>

#include "client/client.h"

namespace cairn::client {

/// Cuts every link between `nodes` and the other members. Returns kUsage unless `nodes` are members
/// and both sides have at least one.
Result<std::string> Partition(Client& client, const std::vector<NodeId>& nodes);
/// Ends all injected faults of the running members, and restores their links.
Result<std::string> Heal(Client& client);

}  // namespace cairn::client
