#pragma once
// Tracks the blocks that this node's disk has lost, and verifies their replacements. It trusts no
// peer: the block above a hole names the hash of the hole's last block, and the parent hashes
// determine all blocks below.

#include <optional>
#include <vector>

#include "base/common/block.h"
#include "core/replica/effects.h"

namespace cairn::replica {

class Repair {
 public:
  /// Requires: `holes` are ascending and do not overlap.
  explicit Repair(std::vector<Hole> holes);

  [[nodiscard]] bool complete() const { return holes_.empty(); }
  [[nodiscard]] const std::vector<Hole>& holes() const { return holes_; }
  /// Returns the number of missing blocks.
  [[nodiscard]] Slot missing() const;

  /// An inclusive range of slots. Any node whose log reaches them can send them.
  struct Range {
    Slot first = 0;
    Slot last = 0;
  };
  /// Returns the slots to request next. Requires: !complete().
  [[nodiscard]] Range NextRange() const;
  /// Returns those of a peer's blocks that fill holes, and shrinks the holes. Returns none unless
  /// the blocks form a chain in slot order.
  std::vector<BlockPtr> FillHoles(const std::vector<BlockPtr>& blocks);
  /// Stops tracking the blocks below the ledger's new base.
  void DropBelow(Slot base);

 private:
  std::vector<BlockPtr> Fill(Hole* hole, const std::vector<BlockPtr>& blocks);

  std::vector<Hole> holes_;
  Slot batch_blocks_ = kMaxBatchBlocks;  // How many blocks a peer seems to send at a time.
  static constexpr Slot kMaxBatchBlocks = 256;
};

}  // namespace cairn::replica
