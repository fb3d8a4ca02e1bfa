#pragma once
// Rebuilds a cluster from an old chain, for `cairn recover` and `cairn restore`. Each node gets a
// new directory with a new incarnation and key, the base (if any), the chain up to a chosen block,
// a closing block (core/chain/closing.h) and the resulting state. All blocks are marked as decided.
//
// The new cluster is consistent: its nodes start with equal logs, promises and accepted ballots, as
// if they had all taken part in the decision, and they ignore nodes of other eras
// (core/replica/fencing/era.h). The old nodes are not consulted, so whatever only they had accepted
// is lost. The operator accepts that loss.

#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/common/block.h"
#include "base/common/members.h"
#include "base/common/version.h"
#include "offline/old_chain.h"
#include "offline/output_directory.h"

namespace cairn::offline {

/// The last block of the old chain to keep. If no field is set, the whole chain is kept.
struct RestorePoint {
  std::optional<Slot> slot = {};
  std::optional<Revision> revision = {};  ///< The first block that ends at this revision.
  std::optional<Micros> time = {};        ///< The last block at or before this time.
};

struct RebuildOptions {
  std::string out = {};
  /// The id, role and address of each new node, ascending by id, with at least one voter. They may
  /// differ from the chain's members. Learners stay learners, unless no voter would be left.
  std::vector<Member> nodes = {};
  RestorePoint point = {};
  std::function<Micros()> wall_clock = {};
  /// Called periodically with the last slot read and the total bytes read.
  std::function<void(Slot slot, std::uintmax_t bytes)> progress = {};
  /// Called periodically before that, while the base is copied and loaded.
  OldChain::Progress base_progress = [](std::uint64_t, std::uint64_t) {};
  /// If set, the new revision is the old chain's highest plus this; else it comes from the clock.
  std::optional<Revision> bump = {};
  bool accepts_old_users = false;  ///< Allows a restore point that drops changes of users.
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
  std::vector<NewDirectory> directories = {};  ///< One for each node, ascending by id.
  std::vector<NodeId> nodes_before = {};       ///< The members at the last kept block.
  BlockPtr closing_block = nullptr;
  Micros time = 0;            ///< The time of the last kept block.
  Revision revision = 0;      ///< The revision after the last kept block.
  Revision new_revision = 0;  ///< The revision after the closing block.
  bool is_bumped = false;     ///< True if RebuildOptions::bump was used.
  Slot last_read = 0;         ///< The last slot of the old chain.
  Micros chain_ahead = 0;     ///< How far the old chain's last block is ahead of the local clock.
  Slot base = 0;              ///< The base slot of the new directories.
  ClusterVersion version = kFloorVersion;
  std::string cluster_key = {};  ///< Empty if the chain names no signers yet.
  /// The blocks that verifiers must accept (core/chain/recovery.h). If there is a cluster key, the
  /// last one is `closing_block`.
  std::vector<std::pair<Slot, Hash>> recoveries = {};
  WriteInBlock last_kept = {};  ///< Writes below the base are unknown.
  WriteInBlock first_dropped = {};
  std::vector<std::string> users = {};  ///< The names of the users after the last kept block.
};

/// Collects the changes of users in blocks that a rebuild drops. A dropped revocation would give
/// the right back, so the operator must accept that.
class DroppedUserChanges {
 public:
  void Add(const Block& block);
  /// Returns kUsage, with a list of the changes, if there are any.
  [[nodiscard]] Status CheckEmpty() const;

 private:
  std::string lines_;
};

/// Creates `out`/node1, node2, ... for all nodes or for none (see CreateOutputDirectory). Always
/// reads the old chain to its end, even with an earlier restore point.
///
/// Returns kUsage if `out` is in use, the chain lacks the restore point, or the clock is clearly
/// wrong. Returns kOther if space is short or a file can't be written. Passes on the errors of
/// `chain`. A disk failure while writing blocks terminates the process (storage::Ledger::Commit);
/// no node starts on the partial output, and the next attempt removes it.
[[nodiscard]] Result<NewCluster> RebuildCluster(OldChain* chain, const RebuildOptions& options);

}  // namespace cairn::offline
