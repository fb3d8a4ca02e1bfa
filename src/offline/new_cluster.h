#pragma once
// Makes new directories for a whole cluster from what survivors hold: one for each node, with a new
// incarnation, the chosen survivor's chain up to its tip, and one more block that records the
// recovery. All of these blocks are decided.
//
// Why the new cluster is consistent: its nodes begin with equal logs, promises and accepted
// ballots, as if they had all taken part in the decision, and no node of another incarnation counts
// among them (R7). Why it is not the old cluster: it does not ask the old nodes, so what only lost
// nodes had accepted is gone; and an old directory that is started again does not know of the
// recovery. The operator accepts that loss, and must never start an old directory.

#include <functional>
#include <string>
#include <vector>

#include "common/block.h"
#include "offline/survivors.h"

namespace cairn::offline {

struct NewDirectory {
  NodeId node = 0;
  Incarnation incarnation = 0;
  std::string path;  ///< Absolute.
};

struct NewCluster {
  std::vector<NewDirectory> directories;  ///< All nodes, ascending.
  BlockPtr decision;                      ///< The block that names the new incarnations.
};

/// Checks whether Rebuild may begin, for callers that want to know before they ask the operator.
/// Errors: the Usage errors of Rebuild.
[[nodiscard]] Status MayRebuild(const Survivors& survivors, std::size_t chosen,
                                const std::string& out);

/// Makes `out`/node1 … for all nodes of the cluster, or nothing: it writes them to `out`.partial,
/// syncs them, and renames that. It verifies every block on the way. A block that the chosen
/// survivor has lost is taken from another one. `wall` is the time of
/// day; `progress` (slot, tip) is called now and then.
///
/// Usage if `out` exists, or if no survivor has a block; Integrity, naming the slot, if a block is missing or damaged; Other if there is no room
/// or the files can't be made. A disk that fails while blocks are written ends the process
/// (storage::Ledger::Commit); the next attempt removes what this one left in `out`.partial.
[[nodiscard]] Result<NewCluster> Rebuild(const Survivors& survivors, std::size_t chosen,
                                         const std::string& out, Micros wall,
                                         const std::function<void(Slot done, Slot all)>& progress);

}  // namespace cairn::offline
