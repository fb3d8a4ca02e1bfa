#pragma once
// The first step of a start: opens the data directory, and settles which cluster it belongs to.

#include <string>

#include "config/cluster.h"
#include "node/durable_state.h"
#include "node/start/start_up_talk.h"

namespace cairn::start {

// Both functions require `talk.inform`.

/// Opens the directory. An empty one gets the genesis block of the cluster whose key the file has, or else
/// that of the file's nodes.
[[nodiscard]] Result<node::DurableState> OpenDirectory(const std::string& path,
                                                       const config::Cluster& cluster, NodeId self,
                                                       const StartUpTalk& talk);

/// Records that the node is a member of a formed cluster, or else joins the cluster whose key the file has.
/// Requires: the ledger is open, and a directory that had no state has none yet.
[[nodiscard]] Status SettleMembership(node::DurableState* durable, const config::Cluster& cluster,
                                      const StartUpTalk& talk);

}  // namespace cairn::start
