#pragma once
// Maintenance/Snapshot: the keys and leases as a file that etcd restores (snapshot_file.h).
//
// The call first reads all keys, as fast as the disk takes them. Only then does it send, so a slow client
// holds no state of the node, and neither a compaction nor pruning can take its revision away. The node allows
// the read to whoever may read all keys, as it does a backup.

#include <memory>

#include "node/door/etcd/channel.h"
#include "node/door/etcd/port.h"

namespace cairn::door::etcd {

/// The port must outlive the receiver.
[[nodiscard]] std::shared_ptr<Receiver> BeginSnapshot(Port* port, std::shared_ptr<Channel> channel);

}  // namespace cairn::door::etcd
