#pragma once
// The sockets, the disk and the log of a StartupTransfer (core/replica/transfer/startup_transfer.h), which makes
// all decisions. Clients get an answer that says why the node serves nothing yet.

#include <functional>
#include <optional>
#include <set>
#include <string>

#include "config/cluster.h"
#include "storage/directory/data_directory.h"
#include "storage/ledger/ledger.h"

namespace cairn::start {

/// What a replay lacks.
struct Missing {
  /// The lost blocks from this slot on. Empty: the file of the base is missing or damaged.
  std::optional<Slot> blocks_from;
  /// Why the base can't be read, if `blocks_from` is empty.
  Status base_damage = {};
  /// Ends each message that says what to do if no node has the data.
  std::string advice = {};
};

/// Returns when the ledger has what was missing, or a later base. The peers are the nodes of the cluster file
/// and of `members`, which may be old or empty. Returns kNotFound if the node must give up its incarnation,
/// and kIntegrity if no node can help. Other errors come from the sockets or the disk. Adds the peers whose
/// data were stored to `senders`.
[[nodiscard]] Status RunTransfer(const Missing& missing, const config::Cluster& cluster,
                                 const Members& members, const storage::DataDirectory& directory,
                                 storage::Ledger* ledger,
                                 const std::function<void(const std::string&)>& warn,
                                 std::set<NodeId>* senders);

}  // namespace cairn::start
