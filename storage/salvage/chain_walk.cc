#include "storage/salvage/chain_walk.h"

#include <algorithm>
#include <utility>

namespace cairn::storage {

ChainWalk::ChainWalk(const HeadRecord& record, BlockPtr genesis, BlockFinder find)
    : genesis_(std::move(genesis)),
      find_(std::move(find)),
      lowest_slot_(std::max<Slot>(record.lifecycle.base, 1)),
      next_slot_(record.head.tip),
      expected_hash_(record.tip_hash) {}

BlockPtr ChainWalk::Next() {
  while (!done_) {
    const Slot slot = next_slot_;
    if (slot < lowest_slot_) {
      done_ = true;
      CloseHole(lowest_slot_);
      return genesis_;
    }
    next_slot_ -= 1;
    if (BlockPtr block = VisitSlot(slot)) {
      return block;
    }
  }
  return nullptr;
}

BlockPtr ChainWalk::VisitSlot(Slot slot) {
  BlockPtr block = find_(slot, expected_hash_);
  if (block == nullptr && open_hole_ && expected_hash_) {
    // The run of linked blocks below the hole ends here. Any valid block may begin a new run.
    linked_blocks_ = 0;
    block = find_(slot, std::nullopt);
  }
  if (block == nullptr) {
    RecordMissing(slot);
    return nullptr;
  }
  if (open_hole_ && ++linked_blocks_ > kSuspectSlots) {
    CloseHole(slot + 1);
  }
  expected_hash_ = block->header.parent;
  return block;
}

void ChainWalk::RecordMissing(Slot slot) {
  missing_blocks_ += 1;
  if (!open_hole_) {
    open_hole_ = replica::Hole{slot, slot, *expected_hash_};
  }
  expected_hash_.reset();
  linked_blocks_ = 0;
}

void ChainWalk::CloseHole(Slot first) {
  if (open_hole_) {
    open_hole_->first = first;
    holes_.insert(holes_.begin(), *open_hole_);
    open_hole_.reset();
  }
}

}  // namespace cairn::storage
