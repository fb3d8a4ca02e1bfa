#pragma once
// The second half of `cairn verify --cluster`: asks the nodes to compare their whole states now
// (core/replica/state_comparison.h), and waits for the result.

#include <vector>

#include "client/client.h"

namespace cairn::cli {

/// Returns the subset of `nodes` whose state a majority has confirmed; it includes a majority of
/// the voters. Returns an empty list if a node's release can't compare states. Returns kIntegrity
/// if states differ, and kUnavailable if there is no progress within the client's timeout.
[[nodiscard]] Result<std::vector<NodeId>> VerifyStates(client::Client* client,
                                                       const std::vector<NodeId>& nodes,
                                                       const Members& members);

}  // namespace cairn::cli
