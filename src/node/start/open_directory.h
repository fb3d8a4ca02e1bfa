#pragma once
// The first step of a start: opens the data directory, and determines which cluster it belongs to.

#include <string>

#include "config/cluster.h"
#include "node/durable_state.h"
#include "node/start/start_up_callbacks.h"

namespace cairn::start {

// Both functions require that `callbacks.info` is not null.

/// Opens the directory. If it is empty and the cluster file has a cluster key, waits to join that
/// cluster. Without a key, an empty directory gets the genesis block for the file's nodes.
[[nodiscard]] Result<node::DurableState> OpenDirectory(const std::string& path,
                                                       const config::Cluster& cluster, NodeId self,
                                                       const StartUpCallbacks& callbacks);

/// Records that the node is a member of a formed cluster, or else joins the cluster whose key is in
/// the file. Requires: the ledger is open, and no new state has been created in the directory yet.
[[nodiscard]] Status SettleMembership(node::DurableState* durable, const config::Cluster& cluster,
                                      const StartUpCallbacks& callbacks);

}  // namespace cairn::start
