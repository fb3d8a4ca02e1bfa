#pragma once
// Says why the replica does not heed a sender (core/replica/fencing/strangers.h): in the log, with the next step, and
// to a replaced node itself.

#include "core/replica/replica.h"
#include "net/peers/peer_network.h"

namespace cairn::node {

/// Takes the replica's strangers. Call it in each tick.
void TellOfStrangers(replica::Replica* replica, net::PeerNetwork* peers);

}  // namespace cairn::node
