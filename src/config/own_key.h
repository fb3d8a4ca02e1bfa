#pragma once
// Loads this process's key file if the cluster has keys. The path is `flag` if that is not empty,
// otherwise $CAIRN_KEY, otherwise a default.

#include <string>

#include "config/cluster.h"

namespace cairn::config {

/// Returns the cluster with `own` set. The default path is keys/node<ID>.key beside the cluster
/// file. Returns kUsage if there is no usable key file, or if the key differs from the node's key
/// in the cluster file.
[[nodiscard]] Result<Cluster> WithNodeKey(Cluster cluster, NodeId node, const std::string& flag);

/// Like WithNodeKey for a client. The defaults are keys/client.key beside the cluster file, then
/// cairn/client.key in $XDG_CONFIG_HOME or ~/.config. Returns kUsage if there is no usable file.
[[nodiscard]] Result<Cluster> WithClientKey(Cluster cluster, const std::string& flag);

}  // namespace cairn::config
