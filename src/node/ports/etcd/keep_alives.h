#pragma once
// Serves Lease/LeaseKeepAlive. A client pipelines the keep-alives of all its leases on one stream.
// Many are passed to the node at once, so that they share the leader's round trips to a majority.
// Responses keep the order of the requests, and report a TTL of 0 for an unknown lease.

#include <memory>

#include "node/ports/etcd/channel.h"
#include "node/ports/etcd/port_state.h"

namespace cairn::ports::etcd {

/// Returns the receiver for one stream. `port` must outlive it.
[[nodiscard]] std::shared_ptr<Receiver> BeginKeepAlives(PortState* port,
                                                        std::shared_ptr<Channel> channel);

}  // namespace cairn::ports::etcd
