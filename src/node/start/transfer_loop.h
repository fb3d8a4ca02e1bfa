#pragma once
// Drives a StartupTransfer (core/replica/transfer/startup_transfer.h), which makes all decisions,
// with real sockets, the disk and the log. Meanwhile clients are told why the node is unavailable.

#include <functional>
#include <optional>
#include <set>
#include <string>

#include "config/cluster.h"
#include "storage/directory/data_directory.h"
#include "storage/ledger/ledger.h"

namespace cairn::start {

/// The data that a replay lacks.
struct MissingData {
  /// The slot from which lost blocks are needed. If empty, the base's file is missing or damaged.
  std::optional<Slot> blocks_from;
  /// Why the base can't be read, if `blocks_from` is empty.
  Status base_damage = {};
  /// Appended to each message that explains what to do if no node has the data.
  std::string advice = {};
};

/// Blocks until the ledger has the missing data or a later base. The peers are the nodes of the
/// cluster file and of `members`, which may be old or empty. Adds the peers whose data was stored
/// to `senders`. Returns kNotFound if the node must give up its incarnation, kIntegrity if no node
/// can help, or an error of the sockets or the disk.
[[nodiscard]] Status RunTransfer(const MissingData& missing, const config::Cluster& cluster,
                                 const Members& members, const storage::DataDirectory& directory,
                                 storage::Ledger* ledger,
                                 const std::function<void(const std::string&)>& warn,
                                 std::set<NodeId>* senders);

}  // namespace cairn::start
