#pragma once
// Gives keys to the nodes of a cluster file that has none.

#include <map>
#include <string>
#include <vector>

#include "base/common/status.h"
#include "base/common/types.h"
#include "base/keys/key.h"
#include "config/cluster.h"

namespace cairn::config {

/// What GiveKeys has made; absolute paths.
struct GivenKeys {
  std::map<NodeId, std::string> nodes;  ///< Key files.
  std::string client;                   ///< The key file of the client "admin".
  std::string old_file;                 ///< The cluster file as it was before.
};

/// Makes a key for each node and for one client, "admin", in the folder keys/ beside the cluster
/// file, and writes their public halves into that file. Everything else in it stays as it is. Usage,
/// and nothing has changed, if it has keys already, if a key file exists, or if it is not written
/// with [[node]] tables.
[[nodiscard]] Result<GivenKeys> GiveKeys(const std::string& cluster_file);

/// Like LoadClusterToGiveKeys, but returns kUsage if the cluster has no keys, and therefore no clients.
[[nodiscard]] Result<Cluster> LoadClusterWithKeys(const std::string& cluster_file);

/// The [[client]] table of a key, to be put into a cluster file.
[[nodiscard]] std::string ClientTable(const std::string& name, const keys::PublicKey& key,
                                      const std::string& role);

}  // namespace cairn::config
