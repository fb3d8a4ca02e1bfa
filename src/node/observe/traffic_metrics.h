#pragma once
// Copies the byte and connection counts of the peer port and the client port into the metrics.

#include "net/wire/port.h"
#include "node/observe/metrics.h"

namespace cairn::node {

inline void SetTrafficMetrics(const net::Traffic& peers, const net::Traffic& clients,
                              Metrics* metrics) {
  metrics->Set(Figure::kReceivedFromPeers, static_cast<double>(peers.received));
  metrics->Set(Figure::kReceivedFromClients, static_cast<double>(clients.received));
  metrics->Set(Figure::kSentToPeers, static_cast<double>(peers.sent));
  metrics->Set(Figure::kSentToClients, static_cast<double>(clients.sent));
  metrics->Set(Figure::kPeerConnections, static_cast<double>(peers.connections));
  metrics->Set(Figure::kClientConnections, static_cast<double>(clients.connections));
}

}  // namespace cairn::node
