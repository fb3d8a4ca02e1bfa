#pragma once
// Repairs a chain before its replay. Usually a node runs while it fetches its lost blocks. But it
// can't start without the blocks that the replay needs, and the last decided ones, which it needs
// in memory. If such blocks are lost, the node first asks
// the others for them. Until it has them, it does nothing else and does not vote. It does serve its
// own blocks, because the others may be in the same state.
//
// A lost block that was not known as decided may be nowhere else: perhaps no other node had accepted
// it. The node must not vote without it (R2), so it gives up its incarnation then (R7). It does so
// only beside a leader with a majority, which needs neither that block nor this node, and readmits it.
//
// If the others have pruned the lost blocks, the node takes their base. In the same way it gets what the
// file of its own base lacks.

#include <functional>
#include <string>

#include "config/cluster.h"
#include "storage/directory/data_directory.h"
#include "storage/ledger/ledger.h"

namespace cairn::start {

/// Returns when the ledger has no hole that reaches up to `needed` or beyond. Errors: those of
/// PeerNetwork::Open and ClientDoor::Open; Integrity if there is no other node to ask; NotFound if
/// the node must forget. `say` is called with a sentence now and then. The ledger's base may have moved up
/// on return. `members`: the table of the state, which may be old or empty.
Status FetchBeforeReplay(const config::Cluster& cluster, const Members& members,
                         const storage::DataDirectory& directory, Slot needed,
                         storage::Ledger* ledger,
                         const std::function<void(const std::string&)>& say);

/// For a ledger with a base: returns when its checkpoint file is whole. The base may have moved up by then.
/// Errors are those of FetchBeforeReplay, and those of the disk. The node must forget if a majority works,
/// and none of it has this base or a later one.
Status FetchBaseBeforeReplay(const config::Cluster& cluster, const Members& members,
                             const storage::DataDirectory& directory, storage::Ledger* ledger,
                             const std::function<void(const std::string&)>& say);

}  // namespace cairn::start
