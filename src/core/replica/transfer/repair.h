#pragma once
// Decided blocks that this node's disk has lost, and how they are restored. No peer is trusted: a
// block fits a hole if its hash is the one that the block above the hole names, and the links
// between the blocks determine everything below it.

#include <optional>
#include <vector>

#include "base/common/block.h"
#include "core/replica/effects.h"

namespace cairn::replica {

class Repair {
 public:
  /// Requires: `holes` are ascending and do not overlap.
  explicit Repair(std::vector<Hole> holes);

  [[nodiscard]] bool whole() const { return holes_.empty(); }
  [[nodiscard]] const std::vector<Hole>& holes() const { return holes_; }
  /// Number of missing blocks.
  [[nodiscard]] Slot missing() const;

  /// Slots first..last. They are decided, so any node whose log reaches them can send them.
  struct Range {
    Slot first = 0;
    Slot last = 0;
  };
  /// What to ask a peer for. Requires: !whole().
  [[nodiscard]] Range Next() const;
  /// Takes a peer's blocks, in slot order, each linked to the one before. Returns those that fill
  /// holes; they are no longer missing.
  std::vector<BlockPtr> Take(const std::vector<BlockPtr>& blocks);
  /// The ledger has this base now: the blocks below it are no longer missing.
  void StrikeBelow(Slot base);

 private:
  std::vector<BlockPtr> Fill(Hole* hole, const std::vector<BlockPtr>& blocks);

  std::vector<Hole> holes_;
  Slot chunk_ = kLargestChunk;  // blocks that a peer seems to send at a time
  static constexpr Slot kLargestChunk = 256;
};

}  // namespace cairn::replica
