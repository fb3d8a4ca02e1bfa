#pragma once
// Reports the peers whose messages the replica rejects (core/replica/fencing/rejection_log.h).

#include "core/replica/replica.h"
#include "net/peers/peer_network.h"

namespace cairn::node {

/// Logs the reason and advice for each newly rejected peer, and notifies the peers that were
/// replaced. Call it once per tick.
void ReportRejectedSenders(replica::Replica* replica, net::PeerNetwork* peers);

}  // namespace cairn::node
