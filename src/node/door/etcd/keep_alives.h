#pragma once
// Lease/LeaseKeepAlive: a stream of keep-alives. A client sends those of all its leases on one stream, without
// waiting for responses. The node gets many of them at once, so that they share the leader's rounds to a
// majority. The responses keep the order of the requests, and an unknown lease has a TTL of 0.

#include <memory>

#include "node/door/etcd/channel.h"
#include "node/door/etcd/port.h"

namespace cairn::door::etcd {

/// The port must outlive the receiver.
[[nodiscard]] std::shared_ptr<Receiver> BeginKeepAlives(Port* port,
                                                        std::shared_ptr<Channel> channel);

}  // namespace cairn::door::etcd
