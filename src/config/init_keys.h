#pragma once
// Adds keys to a cluster file that has none, for `cairn keys init`.

#include <map>
#include <string>
#include <vector>

#include "base/common/status.h"
#include "base/common/types.h"
#include "base/keys/key.h"
#include "config/cluster.h"

namespace cairn::config {

/// The absolute paths of the files that InitKeys created.
struct CreatedKeyFiles {
  std::map<NodeId, std::string> nodes;  ///< Key files.
  std::string client;                   ///< The key file of the client "admin".
  std::string old_file;                 ///< A backup of the original cluster file.
};

/// Creates a key for each node and for the client "admin" in keys/ beside the cluster file, and
/// adds the public keys to that file without other changes. Returns kUsage and changes nothing if
/// the cluster already has keys, a key file exists, or the file does not use [[node]] tables.
[[nodiscard]] Result<CreatedKeyFiles> InitKeys(const std::string& cluster_file);

/// Like LoadClusterToGiveKeys, but returns kUsage if the cluster has no keys, and thus no clients.
[[nodiscard]] Result<Cluster> LoadClusterWithKeys(const std::string& cluster_file);

}  // namespace cairn::config
