#pragma once
// Adds or updates the entry of a client or a node in the cluster file. The Write functions lock the
// file, and leave it unchanged on failure.

#include <optional>
#include <string>

#include "base/common/status.h"
#include "config/cluster.h"

namespace cairn::config {

/// Writes `setting` ("key", or for a client "token_sha256") = `value` for the client or node
/// ("node2") `name`, and returns a description of the change. A new client gets `role` (default:
/// writer) and `prefix_lines` (PrefixLines in members_file.h). Returns kUsage if the client exists
/// with different rights, or if a client's key would be overwritten.
[[nodiscard]] Result<std::string> WriteCredential(const std::string& cluster_file,
                                                  const std::string& name, const std::string& role,
                                                  const std::string& prefix_lines,
                                                  const std::string& setting,
                                                  const std::string& value);

/// Returns kUsage if no cluster file would accept this [[client]] table. Reads and writes no file.
[[nodiscard]] Status CheckClientTable(const std::string& table);

struct PlannedEntry {
  NodeAddress node;
  bool has_new_key = false;  ///< The file at NodeKeyPath was created for this entry.
};
/// What the operator or a reserved member says about a node.
struct WantedEntry {
  std::string host;
  std::string name = {};
  std::optional<keys::PublicKey> key = {};  ///< If set, no key file is read or created.
  const MemberAddress* reserved = nullptr;  ///< If set, a new node gets these ports.
};
/// Returns the entry for node `id`, without changing the cluster file. A listed node
/// keeps its ports. A new node gets the first node's ports, or the next free ports on that host. If
/// the cluster has keys, loads the key from NodeKeyPath and creates that file if it is missing.
[[nodiscard]] Result<PlannedEntry> PlanNodeEntry(const Cluster& file, NodeId id,
                                                 const WantedEntry& wanted);
/// Returns the path of keys/nodeID.key beside the cluster file.
[[nodiscard]] std::string NodeKeyPath(const Cluster& file, NodeId id);
/// Adds or updates the node's table, and sets the cluster key.
[[nodiscard]] Status WriteNodeEntry(const std::string& cluster_file, const NodeAddress& node,
                                    const std::string& cluster_key);

}  // namespace cairn::config
