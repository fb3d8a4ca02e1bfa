#pragma once
// Remembers which cluster a cluster file has led to. Clusters made from the same file (such as the
// template) have the same genesis block but different blocks 1, because block 1 names random
// incarnations. So a client keeps the hash of block 1 for each cluster file and refuses any other:
// a wrong address in the file must not lead it to the data of another cluster.
//
// The hash is kept in $XDG_STATE_HOME/cairn/clusters (else ~/.local/state/cairn/clusters), in one
// small file for each cluster file, and is trusted from its first use on. If it can't be kept, the
// client works without it. Each file is created in one step and never changed, so concurrent
// clients can't disturb each other.
//
// There is one such file for each list of node ids that the cluster file has had. After a change of the list
// a client accepts the cluster that it knew before, or one that has formed with exactly the new list.

#include <optional>
#include <string>

#include "base/common/types.h"
#include "base/system/home.h"
#include "client/link/transport.h"
#include "config/cluster.h"

namespace cairn::client {

using system::StateDirectory;

class Acquaintance {
 public:
  /// `cluster`: the content of the cluster file. `directory`: where the hash is kept, such as
  /// StateDirectory("clusters"); empty: nowhere.
  Acquaintance(const config::Cluster& cluster, const std::string& directory);

  /// The hash that was kept; nothing if there is none or it can't be read.
  [[nodiscard]] std::optional<Hash> Recall() const;
  /// The hash that was kept last while the cluster file named other nodes; nothing if there is none.
  [[nodiscard]] std::optional<EarlierCluster> RecallEarlier() const;
  /// Keeps the hash. Has no effect if one is kept already.
  void Keep(const Hash& formed) const;
  /// Removes the hashes of all lists of nodes, because the file is about to form a new cluster.
  void Forget() const;
  /// The file that holds the hash, which a person may remove; empty if it is kept nowhere.
  [[nodiscard]] const std::string& path() const { return path_; }

 private:
  [[nodiscard]] std::string PathOf(const Hash& genesis) const;

  std::string directory_;
  config::Cluster cluster_;
  Hash genesis_;  // of a cluster that forms with the file
  std::string path_;
};

/// The real environment, for clients that remember the cluster's block 1 across processes.
[[nodiscard]] Environment RememberingEnvironment(const config::Cluster& cluster);

}  // namespace cairn::client
