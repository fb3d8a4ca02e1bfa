#pragma once
// The second half of `cairn verify --cluster`: has the nodes compare their whole states now
// (core/replica/state_comparison.h), and waits for the result.

#include <vector>

#include "client/client.h"

namespace cairn::cli {

/// Returns those of `nodes` whose state a majority has confirmed, which include a majority of the voters. Returns
/// no node if one of them runs a release that compares no states. The error is kIntegrity if states differ,
/// and kUnavailable if the comparison makes no progress for the client's timeout.
[[nodiscard]] Result<std::vector<NodeId>> VerifyStates(client::Client* client,
                                                       const std::vector<NodeId>& nodes,
                                                       const Members& members);

}  // namespace cairn::cli
