#pragma once
// Effects: what a replica wants done, in four steps that the node's driver keeps in order:
//
//   1 send `before_sync`  depends only on what is already durable (a leader's Accept, a redirect)
//   2 commit `write`      one synced batch
//   3 tell the replica that it is durable (Replica::OnDurable), then send `after_sync`
//   4 let it apply decided blocks (Replica::Apply), then send `after_apply` and `answers`, and do
//     what the other lists say
//
// R6 requires this order. If the write `only_appends`, the driver may run step 4 and further turns during
// step 2. The replica then returns no other write and no `after_sync` until step 3, and applies only the
// blocks of earlier writes.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/common/version.h"
#include "core/replica/peer_message.h"

namespace cairn::checkpoint {
class Index;
}  // namespace cairn::checkpoint

namespace cairn::replica {

/// The durable registers of a node, beside its blocks.
struct LedgerHead {
  Ballot promised;
  Ballot accepted;
  Slot tip = 0;
  Slot decided = 0;  ///< A lower bound.

  friend bool operator==(const LedgerHead&, const LedgerHead&) = default;
};

/// Decided blocks that a disk has lost: slots first..last (inclusive). `hash` is the hash of the
/// last one, as the block above it (or the head) names it.
struct Hole {
  Slot first = 0;
  Slot last = 0;
  Hash hash;

  friend bool operator==(const Hole&, const Hole&) = default;
};

/// A checkpoint that takes the place of the blocks below its own. Its file is durable already.
struct NewBase {
  BlockPtr block = nullptr;  ///< The checkpoint holds the state after this decided block.
  Hash digest = {};
  ClusterVersion version = kThirdVersion;  ///< The cluster version after that block.
};

/// One atomic, synced batch. It removes the blocks above head.tip.
struct LedgerWrite {
  bool needed = false;   ///< False: nothing to commit.
  bool promise = false;  ///< It contains a promise, so the guard is synced, too.
  LedgerHead head;
  std::vector<BlockPtr> blocks;    ///< Written at their slots, replacing what is there.
  std::vector<BlockPtr> repaired;  ///< Decided blocks that were lost, put back into their holes.
  /// Writes its block, gives up the blocks below that, and strikes out the holes up to it. The block
  /// may be above the old tip. It must be above the old base, and head.decided must reach it.
  std::optional<NewBase> base = {};
  /// It adds blocks on top of the ledger or raises head.decided, and changes nothing else.
  bool only_appends = false;
  /// It only stores what an idle node knows as decided. No vote and no reply depends on it.
  bool is_idle = false;
};

/// Whether the write counts as a commit in a node's stamps. R7: peers recognize an old copy by that count,
/// so the copy's repairs and new bases must not raise it.
[[nodiscard]] inline bool CountsAsCommit(const LedgerWrite& write, const LedgerHead& before) {
  return (write.repaired.empty() && !write.base) || !write.blocks.empty() || write.promise ||
         write.head != before;
}

/// The cluster version in the ledger's head after the write. The batch of a block raises it, whether the
/// block is decided or not: an older program must never find a block that it can't read.
[[nodiscard]] ClusterVersion HeadVersionAfter(const LedgerWrite& write, ClusterVersion before);

/// The driver must send the blocks of slots from..last to this peer. They are decided, and on disk
/// but not in memory.
struct ServeBlocks {
  NodeId to = 0;
  Slot from = 0;
  Slot last = 0;
  Slot decided = 0;
  bool by_hash = false;  ///< As in the Fetch. If only a part is sent, it is then the upper one.
};

/// The driver must answer with a Part: the verified bytes, or none if it lacks them. It may drop the request.
struct ServePart {
  NodeId to = 0;
  FetchPart ask = {};
};

/// One step in storing a checkpoint file that peers send. All bytes are verified. At most one file is
/// unfinished at a time.
struct FileStep {
  enum class Kind : std::uint8_t {
    kBegin,   ///< Drop the unfinished file, if any, and begin one.
    kPart,    ///< Store a part of it. Parts come in any order, each once.
    kFinish,  ///< Make it durable under its name, replacing such a file; then call OnFileStored.
    kDrop,    ///< Drop the unfinished file, if any.
    kMend,    ///< Replace a damaged part in the file of this node's base.
    /// Only before the replay: write the index into the file of the base, and call OnDamagedBase.
    kRepairIndex,
  };
  Kind kind = Kind::kDrop;
  std::shared_ptr<const checkpoint::Index> index = {};  ///< Of the file; null for kDrop.
  std::size_t part = 0;
  std::string bytes = {};
};

/// A durable file in checkpoints/.
struct HeldFile {
  Slot slot = 0;
  Hash digest = {};
  std::uint64_t bytes = 0;

  friend bool operator==(const HeldFile&, const HeldFile&) = default;
};

/// An answer for a client that is connected to this node.
struct LocalAnswer {
  Token token = 0;
  api::Answer answer;
};

/// A block that was applied: decided, and on the disk.
struct AppliedBlock {
  Slot slot = 0;
  Hash hash;
};

/// The driver must sign the head of this size, if it can, for that node, which may be this one.
struct SignHead {
  NodeId to = 0;
  Slot size = 0;
  std::string origin;  ///< The head's first line.
};

/// A head that must be stored for ever: later proofs need it.
struct HeadToKeep {
  Slot size = 0;
  std::string note;
};

struct Effects {
  /// The node has taken this era (era.h). Before step 1 the ledger records it, and messages name it.
  std::optional<Hash> era;
  std::vector<Outbound> before_sync;
  LedgerWrite write;  ///< With a new base it is the last one: the node must restart after it.
  std::vector<Outbound> after_sync;
  std::vector<Outbound> after_apply;
  std::vector<ServeBlocks> serve;
  std::vector<ServePart> serve_parts;
  std::vector<FileStep> file;  ///< In order.
  std::vector<LocalAnswer> answers;
  std::vector<AppliedBlock> applied;  ///< In order, without a gap.
  std::vector<SignHead> sign;
  std::vector<HeadToKeep> keep;
  /// Delete the files of these checkpoints, or stop taking them. All are above the base.
  std::vector<Slot> discard;
  /// P1, from Apply only; 0: none. The state is right behind the block of this slot. Capture it before the
  /// next Apply, write the file, and call OnCheckpointTaken. Give up an earlier one that is unfinished.
  Slot take = 0;
  /// C2, from Apply only. Capture the state before the next Apply, and call StateComparison::OnHashed.
  bool hash_state = false;
};

}  // namespace cairn::replica
