#pragma once
// Faults of a whole cluster, composed of calls to single nodes. Both functions skip nodes that are down, and
// return a report for the user.

#include <string>
#include <vector>

#include "client/client.h"

namespace cairn::client {

/// Cuts every link between these members and the others. Returns kUsage unless both sides have a member.
Result<std::string> Partition(Client& client, const std::vector<NodeId>& nodes);
/// Ends all injected faults of the running members, and restores their links.
Result<std::string> Heal(Client& client);

}  // namespace cairn::client
