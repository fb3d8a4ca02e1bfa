#pragma once
// The cluster file of a running node: how it and the chain's members become the addresses and keys of the
// node's ports, at the start, at a reload, and when the members change.

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "config/cluster.h"
#include "core/replica/replica.h"
#include "net/peers/peer_network.h"
#include "node/door/native/client_door.h"
#include "node/durable_state.h"
#include "node/health/certificate_watch.h"
#include "node/http.h"

namespace cairn::node {

[[nodiscard]] replica::Options ReplicaOptions(const config::Cluster& cluster,
                                              const DurableState& memory,
                                              const Surroundings& surroundings);
/// Addresses and identity of a node, for its ports, by the file alone.
[[nodiscard]] net::PeerNetworkOptions PeerOptions(const config::Cluster& cluster,
                                                  const storage::Identity& identity);
[[nodiscard]] door::ClientDoorOptions DoorOptions(const config::Cluster& cluster,
                                                  const storage::Identity& identity);
/// Who may connect as a client.
[[nodiscard]] door::Callers CallersOf(const config::Cluster& cluster, const Members& members = {});

class Settings {
 public:
  /// The pointers are not owned.
  Settings(config::Cluster cluster, const DurableState* memory, net::PeerNetwork* peers,
           door::Door* door, replica::Replica* replica, CertificateWatch* certificates);

  [[nodiscard]] const config::Cluster& cluster() const { return cluster_; }
  /// Whether the chain knows this node at another address.
  [[nodiscard]] bool runs_elsewhere() const { return runs_elsewhere_; }
  /// Lets the ports follow the replica's contacts, if those have changed. Call it before the first turn,
  /// and after each.
  void FollowMembers() {
    if (replica_->contacts().number != followed_) {
      Follow(followed_ == 0);
    }
  }
  /// Sets `listens` and `differences`, and adds the notes about the cluster file.
  void Describe(api::StatusReport* report) const;
  /// See Node::Reload.
  Result<api::FaultDone> Reload();

 private:
  [[nodiscard]] const storage::Identity& identity() const { return memory_->directory.identity(); }
  /// `new_clients`: the file's clients may have changed.
  void Follow(bool new_clients);
  /// Tells the door and the replica who the clients are.
  void AdmitCallers();
  void SayIfItRunsElsewhere();
  /// Usage if the file has a change that a running node can't follow.
  [[nodiscard]] Status CheckChanges(const config::Cluster& cluster) const;
  /// Usage if this node could no longer rejoin with the file after a disk loss.
  [[nodiscard]] Status CheckClusterKey(const config::Cluster& cluster) const;
  [[nodiscard]] bool HasWrongKey(const config::Cluster& cluster) const;
  [[nodiscard]] bool LacksClusterKey() const {
    return cluster_.cluster_key.empty() || HasWrongKey(cluster_);
  }
  Result<std::string> TakeFile(const config::Cluster& cluster);
  /// Takes over nodes and clients. Returns whether another node came, went or moved.
  bool TakeNodes(const config::Cluster& cluster);

  config::Cluster cluster_;
  Hash clients_;  // The digest of the clients in `cluster_`.
  const DurableState* memory_;
  net::PeerNetwork* peers_;
  door::Door* door_;
  replica::Replica* replica_;
  CertificateWatch* certificates_;
  std::uint64_t followed_ = 0;                   // the number of the contacts
  std::map<keys::PublicKey, NodeId> node_keys_;  // that the door knows
  bool runs_elsewhere_ = false;                  // as logged
};

}  // namespace cairn::node
