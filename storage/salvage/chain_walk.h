#pragma once
// Walks the chain for a salvage, from the tip down to the base and then to the genesis block, and
// determines which blocks are valid and which are missing. It does no I/O of its own.

#include <functional>
#include <optional>
#include <vector>

#include "base/common/block.h"
#include "core/replica/effects.h"
#include "storage/ledger/schema.h"

namespace cairn::storage {

/// The number of slots below a missing block that count as part of its hole (see salvage.h).
inline constexpr Slot kSuspectSlots = 16;

class ChainWalk {
 public:
  /// Returns the block at `slot` with this hash, or any valid block at `slot` if no hash is given.
  /// Returns null if there is none.
  using BlockFinder = std::function<BlockPtr(Slot slot, const std::optional<Hash>& hash)>;

  ChainWalk(const HeadRecord& record, BlockPtr genesis, BlockFinder find);

  /// Returns the next lower block of the salvaged ledger, ending with the genesis block. Returns
  /// null when the walk is done.
  [[nodiscard]] BlockPtr Next();

  // These are valid when the walk is done.
  [[nodiscard]] const std::vector<replica::Hole>& holes() const { return holes_; }
  [[nodiscard]] std::uint64_t missing_blocks() const { return missing_blocks_; }

 private:
  BlockPtr VisitSlot(Slot slot);
  void RecordMissing(Slot slot);
  void CloseHole(Slot first);

  BlockPtr genesis_;
  BlockFinder find_;
  Slot lowest_slot_;  // The lowest slot above genesis that is not pruned.
  Slot next_slot_;
  bool done_ = false;
  std::optional<Hash> expected_hash_;
  std::optional<replica::Hole> open_hole_;  // Its first slot is not yet known.
  Slot linked_blocks_ = 0;                  // The length of the linked run below the open hole.
  std::vector<replica::Hole> holes_;
  std::uint64_t missing_blocks_ = 0;
};

}  // namespace cairn::storage
