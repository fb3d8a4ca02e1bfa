#pragma once
// Starts a node: opens the directory, fetches what the replay lacks, replays the chain into the
// state, and logs what it found. docs/internals/recovery.md explains the steps.

#include <string>

#include "config/cluster.h"
#include "node/durable_state.h"
#include "node/start/start_up_callbacks.h"

namespace cairn::start {

/// Returns the node's durable state, ready for the event loop. A state that does not match the
/// chain is moved to quarantine/ and rebuilt, and a state below the base is replaced by the base's
/// state. If the cluster file has a cluster key and the directory belongs to no cluster yet, blocks
/// until the node can join (join.h). Damage in the ledger restarts the process, which then salvages
/// it. Returns kIntegrity for damage that can't be repaired, or the errors of the storage classes.
[[nodiscard]] Result<node::DurableState> StartUp(const std::string& directory,
                                                 const config::Cluster& cluster, NodeId self,
                                                 StartUpCallbacks callbacks);

}  // namespace cairn::start
