#pragma once
// The calls that a backup makes to all nodes: it finds the nodes that can serve it, collects their
// bases and stored heads, and reports its end. Each call delays the node's pruning for a minute.

#include <map>
#include <string>
#include <vector>

#include "client/client.h"
#include "core/chain/proof_check.h"
#include "formats/backup/format.h"

namespace cairn::offline {

struct BackupNodes {
  /// The order in which to try nodes: the preferred node, up-to-date followers, leader, the rest.
  std::vector<NodeId> order = {};
  std::vector<NodeId> reachable = {};
  std::map<Slot, std::string> heads = {};  ///< The stored heads' signed notes, keyed by size.
  std::uint64_t id = 0;                    ///< See api::BackupCall::backup.
  /// The base with which a full backup begins, taken from the first up-to-date node.
  backup::BaseDescriptor base = {};
  Slot highest_base = 0;  ///< The highest base of any node.
  /// Nodes have lost files and have no leader, and a majority may hold blocks above the backup.
  bool may_lack_writes = false;
  RetentionPolicy policy = {};  ///< As reported by the node that `base` is from.
};

/// Surveys the nodes for a backup from slot `first` up to `head`. Returns kCompacted if `first` is
/// not 0 and all reachable nodes have pruned it, and kDenied if the client may not read all keys.
[[nodiscard]] Result<BackupNodes> FindBackupNodes(client::Client* client, const chain::Proof& proof,
                                                  const chain::Head& head, Slot first = 0,
                                                  std::uint64_t id = 0);
/// Notifies the nodes that they may prune again.
void AbortBackup(client::Client* client, const BackupNodes& nodes);
/// Notifies the nodes that a backup up to `last` is complete. Returns false if no node recorded it.
[[nodiscard]] bool CompleteBackup(client::Client* client, const BackupNodes& nodes, Slot last);

}  // namespace cairn::offline
