#pragma once
// Writes the entry of a client or a node into the cluster file. Each function locks the file, and leaves it
// unchanged if it fails.

#include <string>

#include "base/common/status.h"
#include "config/cluster.h"

namespace cairn::config {

/// Sets `key` or `token_sha256` for the client `name`, or `key` for the node of that name ("node2"). A new
/// client gets `role`, or is a writer if that is empty. Returns a sentence about the change. Returns kUsage
/// if the client has other rights, or if a client would lose the key that it has.
[[nodiscard]] Result<std::string> WriteCredential(const std::string& cluster_file,
                                                  const std::string& name, const std::string& role,
                                                  const std::string& prefix_lines,
                                                  const std::string& setting,
                                                  const std::string& value);

/// Returns kUsage if no cluster file would accept this [[client]] table. Reads and writes no file.
[[nodiscard]] Status CheckClientTable(const std::string& table);

struct PlannedEntry {
  NodeAddress node;
  bool has_new_key = false;  ///< KeyFileOfNode was created for this entry.
};
/// Returns the entry for node `id` at `host`. A node that the file lists keeps its ports. A new node gets the
/// ports of the file's first node, or the next free ones if that host has other nodes. In a cluster with keys,
/// its key is KeyFileOfNode, which is created if it is missing. Does not change the cluster file.
[[nodiscard]] Result<PlannedEntry> PlanNodeEntry(const Cluster& file, NodeId id,
                                                 const std::string& host);
/// Returns the path of keys/nodeID.key beside the cluster file.
[[nodiscard]] std::string KeyFileOfNode(const Cluster& file, NodeId id);
/// Adds or updates the node's table, and sets the cluster key.
[[nodiscard]] Status WriteNodeEntry(const std::string& cluster_file, const NodeAddress& node,
                                    const std::string& cluster_key);

}  // namespace cairn::config
