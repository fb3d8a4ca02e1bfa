#pragma once
// The start of a node: opens the directory, fetches what the replay lacks, replays the chain into the state,
// and reports in a few lines what it found. docs/internals/recovery.md explains the steps.

#include <string>

#include "config/cluster.h"
#include "node/durable_state.h"
#include "node/start/start_up_talk.h"

namespace cairn::start {

/// Errors: those of the storage classes, and Integrity if the chain does not verify (the message
/// names the first bad slot, and nothing is changed). A state that does not belong to the chain is
/// moved to quarantine/ and rebuilt. One that is below the base is replaced by the base's. If the file has a
/// cluster key and the directory belongs to no cluster yet, it waits until the node can join (join.h).
[[nodiscard]] Result<node::DurableState> StartUp(const std::string& directory,
                                                 const config::Cluster& cluster, NodeId self,
                                                 StartUpTalk talk);

}  // namespace cairn::start
