#pragma once
// What a backup asks of all nodes: which of them can serve it, their bases and kept heads, and a note at its
// end. From the first question on, each node keeps its base for the backup.

#include <map>
#include <string>
#include <vector>

#include "client/client.h"
#include "core/chain/proof_check.h"
#include "formats/backup/format.h"

namespace cairn::cli {

struct BackupNodes {
  /// In the order in which they are asked: the preferred one, followers that are up to date, the leader,
  /// the rest.
  std::vector<NodeId> order = {};
  std::vector<NodeId> answering = {};
  std::map<Slot, std::string> heads = {};  ///< The notes of the kept heads, by their sizes.
  std::uint64_t id = 0;                    ///< api::BackupCall::backup.
  backup::BaseName base =
      {};  ///< With which a full backup begins: that of the first node that is up to date.
  Slot highest_base = 0;  ///< Of all nodes.
};

/// For a backup from slot `first` up to the head of `proof`. Returns kCompacted if `first` is not 0 and all
/// nodes that answer have pruned it, and kDenied if this client may not read all keys.
[[nodiscard]] Result<BackupNodes> FindBackupNodes(client::Client* client, const chain::Proof& proof,
                                                  const chain::Head& head, Slot first = 0,
                                                  std::uint64_t id = 0);
/// Tells the nodes that they need not keep their bases any longer.
void GiveUpBackup(client::Client* client, const BackupNodes& nodes);
/// Tells the nodes that a backup up to `last` is complete. False if none has noted it.
[[nodiscard]] bool AnnounceBackup(client::Client* client, const BackupNodes& nodes, Slot last);

}  // namespace cairn::cli
