#pragma once
// Logs where a node that has just started listens, and warns of unsafe settings.

#include "config/cluster.h"
#include "node/durable_state.h"

namespace cairn::cli {

/// `is_dev` means that `cairn dev` has started the node.
void LogStartup(const config::Cluster& cluster, NodeId id, const node::DurableState& durable,
                bool was_wiped, bool is_dev);

}  // namespace cairn::cli
