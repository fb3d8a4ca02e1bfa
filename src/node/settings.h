#pragma once
// Holds the cluster file of a running node. Derives the addresses and keys of the node's ports from
// the file and the chain's members: at startup, on a reload, and when the members change.

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "config/cluster.h"
#include "core/replica/replica.h"
#include "net/peers/peer_network.h"
#include "node/door/http/node_facts.h"
#include "node/door/native/client_door.h"
#include "node/durable_state.h"
#include "node/health/certificate_watch.h"

namespace cairn::node {

/// The options and callbacks that a node gets from its process, besides the cluster file.
struct Surroundings {
  /// Returns the newest log lines, for the web page. Must be thread-safe.
  std::function<std::vector<door::LogLine>(std::uint64_t after)> log = [](std::uint64_t) {
    return std::vector<door::LogLine>();
  };
  /// Gets the node's status in each tick, for the fields of log lines.
  std::function<void(const api::ReplicaStatus&)> changed = [](const api::ReplicaStatus&) {};
  std::uint16_t dev_port = 0;   ///< The port of `cairn dev`'s web page, or 0.
  std::string dev_listen = {};  ///< The host that `cairn dev --listen` gives the HTTP ports.
  /// Set only under `cairn crashtest`: the etcd ports to open besides the cluster file's.
  std::optional<std::vector<std::uint16_t>> crash_test_ports = std::nullopt;
  /// The minimum bytes of blocks between checkpoints; 0 means the default.
  std::uint64_t checkpoint_bytes = 0;
  std::string archive = {};  ///< The folder for pruned blocks, or empty.
};

[[nodiscard]] replica::Options ReplicaOptions(const config::Cluster& cluster,
                                              const DurableState& memory,
                                              const Surroundings& surroundings);
/// The next two functions use only the cluster file, and not the chain's members.
[[nodiscard]] net::PeerNetworkOptions PeerOptions(const config::Cluster& cluster,
                                                  const storage::Identity& identity);
[[nodiscard]] door::ClientDoorOptions DoorOptions(const config::Cluster& cluster,
                                                  const storage::Identity& identity);
/// Returns the keys that may connect as clients, with their permissions.
[[nodiscard]] door::Callers CallersOf(const config::Cluster& cluster, const Members& members = {});

class Settings {
 public:
  /// The pointers are not owned.
  Settings(config::Cluster cluster, const DurableState* memory, net::PeerNetwork* peers,
           door::Door* door, replica::Replica* replica, CertificateWatch* certificates);

  [[nodiscard]] const config::Cluster& cluster() const { return cluster_; }
  /// Returns true if the chain lists this node at another address than the one it uses.
  [[nodiscard]] bool runs_elsewhere() const { return runs_elsewhere_; }
  /// Updates the ports if the replica's contacts have changed. Call it before the first turn and
  /// after each turn.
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
  /// `new_clients` means that the file's clients may have changed.
  void Follow(bool new_clients);
  /// Passes the list of clients to the ports and the replica.
  void AdmitCallers();
  void SayIfItRunsElsewhere();
  /// Returns kUsage if the file has a change that a running node can't apply.
  [[nodiscard]] Status CheckChanges(const config::Cluster& cluster) const;
  /// Returns kUsage if the file would newly keep this node from rejoining after a disk loss.
  [[nodiscard]] Status CheckClusterKey(const config::Cluster& cluster) const;
  [[nodiscard]] bool HasWrongKey(const config::Cluster& cluster) const;
  [[nodiscard]] bool LacksClusterKey() const {
    return cluster_.cluster_key.empty() || HasWrongKey(cluster_);
  }
  Result<std::string> TakeFile(const config::Cluster& cluster);
  /// Adopts the file's nodes and clients. Returns true if a peer was added, removed or moved.
  bool TakeNodes(const config::Cluster& cluster);

  config::Cluster cluster_;
  Hash clients_;
  const DurableState* memory_;
  net::PeerNetwork* peers_;
  door::Door* door_;
  replica::Replica* replica_;
  CertificateWatch* certificates_;
  std::uint64_t followed_ = 0;                   // The Contacts::number that was last applied.
  std::map<keys::PublicKey, NodeId> node_keys_;  // As last passed to the ports.
  bool runs_elsewhere_ = false;
};

}  // namespace cairn::node
