#pragma once
// A node's log in memory: the newest decided blocks and every undecided one. The log is the
// chain: block s names the hash of block s-1, there are no gaps, and a decided block never
// changes (R5). Older blocks are on the disk only.
//
//    0 … | first … decided | decided+1 … tip
//        | recent decided  | undecided: may be cut and replaced by a newer leader (R3)

#include <cstdint>
#include <deque>
#include <map>
#include <span>
#include <vector>

#include "base/common/block.h"
#include "base/common/members.h"
#include "base/common/types.h"

namespace cairn::paxos {

class Log {
 public:
  /// `blocks`: contiguous, not empty, from at most `decided` up to the tip. `members`: by the
  /// chain up to `decided` (R12); before block 1, the Founders.
  Log(const std::vector<BlockPtr>& blocks, Slot decided, Members members);

  [[nodiscard]] Slot first() const { return blocks_.front()->slot(); }
  [[nodiscard]] Slot tip() const { return blocks_.back()->slot(); }
  [[nodiscard]] Slot decided() const { return decided_; }
  [[nodiscard]] const Hash& tip_hash() const { return blocks_.back()->hash; }
  [[nodiscard]] const Block& tip_block() const { return *blocks_.back(); }
  /// The encoded size of the decided blocks in memory.
  [[nodiscard]] std::size_t decided_bytes() const { return decided_bytes_; }
  /// Null if the slot is not in memory.
  [[nodiscard]] BlockPtr At(Slot slot) const;
  /// Whether the block at the slot is in memory and has this hash.
  [[nodiscard]] bool Has(Slot slot, const Hash& hash) const;
  /// Blocks from `slot` to the tip. Requires: slot >= first().
  [[nodiscard]] std::vector<BlockPtr> From(Slot slot) const;
  /// Decided blocks from `slot` on, at least one, within the limits. Requires: in memory.
  [[nodiscard]] std::vector<BlockPtr> DecidedFrom(Slot slot, std::size_t max_blocks,
                                                  std::size_t max_bytes) const;
  /// The same up to `last`, decided or not. Requires: first() <= slot <= last <= tip().
  [[nodiscard]] std::vector<BlockPtr> Part(Slot slot, Slot last, std::size_t max_blocks,
                                           std::size_t max_bytes) const;

  /// Requires: the tip is the block's parent.
  void Append(BlockPtr block);
  /// Removes the blocks above `slot`. Requires: slot >= decided().
  void CutTo(Slot slot);
  /// Requires: slot <= tip(). Never goes back: a lower slot changes nothing. True if a newly
  /// decided block names members (R7, R12).
  bool Decide(Slot slot);
  /// Forgets old decided blocks (from memory only), beyond the limits for recent ones; keeps
  /// everything from `keep` on.
  void Trim(Slot keep, std::size_t max_blocks, std::size_t max_bytes);

  /// By the decided blocks.
  [[nodiscard]] const Members& members() const { return members_; }
  /// By the chain up to and including `slot`. Requires: slot >= decided(), or no member changed since. The
  /// reference is valid until the log changes.
  [[nodiscard]] const Members& MembersAt(Slot slot) const;
  /// Those of its voters.
  [[nodiscard]] Incarnations IncarnationsAt(Slot slot) const {
    return MembersAt(slot).incarnations();
  }
  /// A slot from which the voter has its vote in its present incarnation: that of the block that gave the
  /// vote, or the decided slot at the start of this process if that is later.
  [[nodiscard]] Slot VoteSince(NodeId voter) const;
  /// Whether an undecided block names members.
  [[nodiscard]] bool HasUndecidedChange() const { return !undecided_.empty(); }
  /// Whether the tables in these blocks keep the rules of base/common/members.h. True if the blocks do not
  /// continue this log, which the acceptor finds out.
  [[nodiscard]] bool AllowsTablesIn(std::span<const BlockPtr> blocks) const;
  /// Grows whenever members() or MembersAt(tip()) changes.
  [[nodiscard]] std::uint64_t changes() const { return changes_; }

 private:
  void NoteMembers(const Block& undecided);

  std::deque<BlockPtr> blocks_;
  Slot decided_ = 0;
  std::size_t decided_bytes_ = 0;  // encoded, from first() + 1 to decided()
  Members members_;
  std::map<Slot, Members> undecided_;  // after each undecided block that names members
  std::uint64_t changes_ = 0;
  Slot decided_at_start_;
  std::map<NodeId, Slot> vote_since_;  // for the votes that were decided since then
};

}  // namespace cairn::paxos
