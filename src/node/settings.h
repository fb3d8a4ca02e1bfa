#pragma once
// The cluster file of a running node: how it becomes the addresses and keys of the node's ports, at
// the start and at a reload.

#include <string>

#include "config/cluster.h"
#include "door/native/client_door.h"
#include "net/peers/peer_network.h"
#include "node/durable_state.h"
#include "replica/replica.h"

namespace cairn::node {

/// Addresses and identity of a node, for its ports.
[[nodiscard]] net::PeerNetworkOptions PeerOptions(const config::Cluster& cluster,
                                                  const storage::Identity& identity);
[[nodiscard]] door::ClientDoorOptions DoorOptions(const config::Cluster& cluster,
                                                  const storage::Identity& identity);
/// Who may connect as a client.
[[nodiscard]] door::Callers CallersOf(const config::Cluster& cluster);

class Settings {
 public:
  /// The pointers are not owned.
  Settings(config::Cluster cluster, const DurableState* memory, net::PeerNetwork* peers,
           door::Door* door, replica::Replica* replica);

  [[nodiscard]] const config::Cluster& cluster() const { return cluster_; }
  /// Tells the door and the replica who the clients are.
  void AdmitCallers();
  /// See Node::Reload.
  Result<std::string> Reload();

 private:
  [[nodiscard]] const storage::Identity& identity() const { return memory_->directory.identity(); }
  Result<std::string> TakeKeys(const config::Cluster& cluster);

  config::Cluster cluster_;
  const DurableState* memory_;
  net::PeerNetwork* peers_;
  door::Door* door_;
  replica::Replica* replica_;
};

}  // namespace cairn::node
