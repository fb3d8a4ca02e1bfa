#pragma once
// Serves Maintenance/Snapshot: the keys and leases as a file that etcd restores (snapshot_file.h).
//
// The call reads all keys, as fast as the disk can store them, before it sends anything. So a slow
// client pins no state in the node, and can't lose its revision to compaction or pruning. As with a
// backup, the client needs permission to read all keys.

#include <memory>

#include "node/ports/etcd/channel.h"
#include "node/ports/etcd/port_state.h"

namespace cairn::ports::etcd {

/// Returns the receiver for one call. `port` must outlive it.
[[nodiscard]] std::shared_ptr<Receiver> BeginSnapshot(PortState* port,
                                                      std::shared_ptr<Channel> channel);

}  // namespace cairn::ports::etcd
