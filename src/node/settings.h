#pragma once
// Holds the cluster file of a running node. Derives the addresses and keys of the node's ports from
// the file and the chain's members: on a reload, and when the members change.

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "config/cluster.h"
#include "core/replica/replica.h"
#include "net/peers/peer_network.h"
#include "node/durable_state.h"
#include "node/health/certificate_monitor.h"
#include "node/ports/client_port.h"

namespace cairn::node {

class Settings {
 public:
  /// The pointers are not owned.
  Settings(config::Cluster cluster, const DurableState* durable, net::PeerNetwork* peers,
           ports::ClientPort* port, replica::Replica* replica, CertificateMonitor* certificates);

  [[nodiscard]] const config::Cluster& cluster() const { return cluster_; }
  /// Returns true if the chain lists this node at another address than the one it uses.
  [[nodiscard]] bool has_moved() const { return has_moved_; }
  /// Updates the ports if the replica's contacts have changed. Call it before the first turn and
  /// after each turn.
  void SyncMembers() {
    if (replica_->contacts().generation != contacts_version_) {
      ApplyContacts(contacts_version_ == 0);
    }
  }
  /// Sets `listens` and `differences`, and adds the notes about the cluster file.
  void AddToReport(api::StatusReport* report) const;
  /// See Node::Reload.
  Result<api::FaultDone> Reload();

 private:
  [[nodiscard]] const storage::Identity& identity() const { return durable_->directory.identity(); }
  /// `new_clients` means that the file's clients may have changed.
  void ApplyContacts(bool new_clients);
  void WarnIfMoved();
  /// Returns kUsage if the file has a change that a running node can't apply.
  [[nodiscard]] Status CheckChanges(const config::Cluster& cluster) const;
  /// Returns kUsage if the file would newly keep this node from rejoining after a disk loss.
  [[nodiscard]] Status CheckClusterKey(const config::Cluster& cluster) const;
  /// Returns kUsage if the file would newly give a client a user's name, key or token.
  [[nodiscard]] Status CheckNoNewClash(const config::Cluster& cluster) const;
  /// Returns the clients that this or an earlier reload removes, and whose certificates would still
  /// be accepted.
  [[nodiscard]] std::vector<std::string> FindStillCertified(const config::Cluster& cluster) const;
  [[nodiscard]] bool HasWrongKey(const config::Cluster& cluster) const;
  [[nodiscard]] bool LacksClusterKey() const {
    return cluster_.cluster_key.empty() || HasWrongKey(cluster_);
  }
  Result<std::string> ApplyFile(const config::Cluster& cluster);
  /// Adopts the file's nodes and clients. Returns true if a peer was added, removed or moved.
  bool ApplyNodes(const config::Cluster& cluster);

  config::Cluster cluster_;
  Hash clients_digest_;
  const DurableState* durable_;
  net::PeerNetwork* peers_;
  ports::ClientPort* port_;
  replica::Replica* replica_;
  CertificateMonitor* certificates_;
  std::uint64_t contacts_version_ = 0;           // The Contacts::generation that was last applied.
  std::map<keys::PublicKey, NodeId> node_keys_;  // As last passed to the ports.
  std::set<std::string> earlier_clients_;        // The names in all files before the last reload.
  bool has_moved_ = false;
};

}  // namespace cairn::node
