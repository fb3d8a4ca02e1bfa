#pragma once
// Pins a cluster file to the first cluster that it reaches (trust on first use), so that a wrong
// address can't lead a client to another cluster's data. Clusters created from the same file share
// their genesis block, but differ in block 1, which contains random incarnations. So the client
// stores the hash of block 1 and rejects any other.
//
// Pins are small files in $XDG_STATE_HOME/cairn/clusters (else ~/.local/state/cairn/clusters). They
// are created atomically and never changed, so concurrent clients can't interfere. If a pin can't
// be stored, the client works without it.
//
// A cluster file has one pin for each list of node ids that it has had. After that list changes, a
// client accepts the cluster that it knew before, or one that formed with exactly the new list.

#include <optional>
#include <string>

#include "base/common/types.h"
#include "base/system/home.h"
#include "client/link/transport.h"
#include "config/cluster.h"

namespace cairn::client {

using system::StateDirectory;

class ClusterPin {
 public:
  /// `directory` is normally StateDirectory("clusters"). If it is empty, nothing is stored.
  ClusterPin(const config::Cluster& cluster, const std::string& directory);

  /// Returns the pinned hash, or nullopt if there is none or it can't be read.
  [[nodiscard]] std::optional<Hash> Load() const;
  /// Returns the newest pin from a time when the cluster file listed other nodes, if any.
  [[nodiscard]] std::optional<EarlierCluster> LoadEarlier() const;
  /// Pins the hash of block 1. Has no effect if a pin exists.
  void Save(const Hash& formed) const;
  /// Removes the pins for all lists of nodes. Call it before forming a new cluster from the file.
  void RemoveAll() const;
  /// Returns the path of the pin, which the user may delete, or an empty string if none is stored.
  [[nodiscard]] const std::string& path() const { return path_; }

 private:
  [[nodiscard]] std::string PinPath(const Hash& genesis) const;

  std::string directory_;
  config::Cluster cluster_;
  Hash genesis_;  // Genesis hash of a cluster that forms from this file.
  std::string path_;
};

/// Returns the real environment, set up to store the pin and verified heads across processes.
[[nodiscard]] Environment PersistentEnvironment(const config::Cluster& cluster);

}  // namespace cairn::client
