#pragma once
// Walks through the chain for a salvage, from the tip down to the base and then to the genesis block,
// and determines which blocks are right and which are missing. Pure: the caller provides the blocks.

#include <functional>
#include <optional>
#include <vector>

#include "base/common/block.h"
#include "core/replica/effects.h"
#include "storage/ledger/schema.h"

namespace cairn::storage {

/// The number of slots below a hole that are not trusted without a hash.
inline constexpr Slot kDoubtfulSlots = 16;

class ChainWalk {
 public:
  /// The block of the slot with that hash, or without a hash any that verifies by itself; null if
  /// there is none.
  using Find = std::function<BlockPtr(Slot slot, const std::optional<Hash>& hash)>;

  ChainWalk(const HeadRecord& record, BlockPtr genesis, Find find);

  /// The next lower block that belongs in the salvaged ledger, ending with the genesis block; null
  /// when the walk is done.
  [[nodiscard]] BlockPtr Next();

  // These are valid when the walk is done.
  [[nodiscard]] const std::vector<replica::Hole>& holes() const { return holes_; }
  [[nodiscard]] std::uint64_t missing() const { return missing_; }

 private:
  BlockPtr Take(Slot slot);
  void Miss(Slot slot);
  void CloseHole(Slot first);

  BlockPtr genesis_;
  Find find_;
  Slot lowest_;  // The lowest slot above genesis that is not pruned.
  Slot slot_;    // The next slot, if the walk is not done.
  bool done_ = false;
  std::optional<Hash> expected_;       // The hash of the next block, if known.
  std::optional<replica::Hole> hole_;  // The open hole; its first slot is not yet known.
  Slot linked_ = 0;                    // The number of linked blocks so far below the open hole.
  std::vector<replica::Hole> holes_;
  std::uint64_t missing_ = 0;
};

}  // namespace cairn::storage
