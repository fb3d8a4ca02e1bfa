#pragma once
// Makes new directories for a whole cluster from an old chain: one for each node, with a new incarnation
// and a new key, the base if there is one, the chain up to a chosen block, the closing block (core/chain/closing.h), and the state after
// it. All of these blocks are decided. `cairn recover` and `cairn restore` both work this way.
//
// Why the new cluster is consistent: its nodes begin with equal logs, promises and accepted
// ballots, as if they had all taken part in the decision, and no node of another era counts
// among them (core/replica/fencing/era.h). Why it is not the old cluster: it does not ask the old nodes, so what
// only they had accepted is gone. The operator accepts that loss.

#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/common/block.h"
#include "base/common/members.h"
#include "base/common/version.h"
#include "cli/offline/new_place.h"
#include "cli/offline/old_chain.h"

namespace cairn::offline {

/// Where the kept chain ends. With none of these, all of it is kept.
struct RestorePoint {
  std::optional<Slot> slot = {};
  std::optional<Revision> revision = {};  ///< The first block that ends at this revision.
  std::optional<Micros> time = {};        ///< The last block that is not later.
};

struct RebuildOptions {
  std::string out = {};
  /// Id, role and address of each node of the new cluster, ascending; one at least votes. The chain may
  /// have other members. One that it has as a learner stays a learner, unless no voter would be left.
  std::vector<Member> nodes = {};
  RestorePoint point = {};
  std::function<Micros()> wall = {};  ///< The time of day.
  /// Called now and then with the last slot that was read, and the bytes of all blocks up to it.
  std::function<void(Slot slot, std::uintmax_t bytes)> progress = {};
  /// The same before that, while a base is copied and loaded.
  OldChain::Progress base_progress = [](std::uint64_t, std::uint64_t) {};
  /// If set, revisions continue this far above all those of the old chain, and not from the time of day.
  std::optional<Revision> bump = {};
};

/// A request that can change keys. `block` is null if there is no such request.
struct WriteInBlock {
  BlockPtr block = nullptr;
  std::size_t index = 0;
};

struct NewDirectory {
  NodeId node = 0;
  Incarnation incarnation = 0;
  std::string path = {};  ///< Absolute.
  MemberRole role = MemberRole::kVoter;
};

struct NewCluster {
  std::vector<NewDirectory> directories = {};  ///< All nodes, ascending.
  std::vector<NodeId> nodes_before = {};       ///< The members by the kept chain.
  BlockPtr decision = nullptr;                 ///< The closing block.
  Micros time = 0;                             ///< Of the last block that was kept.
  Revision revision = 0;                       ///< Of the store after that block,
  Revision new_revision = 0;                   ///< and after the closing block.
  bool is_bumped = false;                      ///< The new revision does not come from the clock.
  Slot last_read = 0;                          ///< The last slot of the old chain.
  Micros chain_ahead = 0;  ///< How far the time of that slot is ahead of this machine's clock.
  Slot base = 0;           ///< Of the new directories.
  ClusterVersion version = kFloorVersion;
  std::string cluster_key = {};  ///< Empty: the chain names no signers yet.
  /// The blocks that verifiers must accept (core/chain/recovery.h). With a cluster key, the last one is `decision`.
  std::vector<std::pair<Slot, Hash>> recoveries = {};
  WriteInBlock last_kept = {};  ///< Writes below the base are unknown.
  WriteInBlock first_dropped = {};
};

/// Makes `out`/node1 … for all nodes of the new cluster, or nothing: it writes them to `out`.partial,
/// syncs them, and renames that. It reads the old chain to its end, wherever the kept one ends.
///
/// Usage if `out` exists, if the chain does not have the point, or if the clock is evidently wrong.
/// Other if there is no room or the files can't be made. The errors of `chain`. A disk that fails while
/// blocks are written ends the process (storage::Ledger::Commit). No node starts in what that or a kill
/// leaves in `out`.partial, and the next attempt removes it.
[[nodiscard]] Result<NewCluster> Rebuild(OldChain* chain, const RebuildOptions& options);

}  // namespace cairn::offline
