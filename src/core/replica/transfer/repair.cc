#include "core/replica/transfer/repair.h"

#include <algorithm>
#include <utility>

#include "base/common/check.h"

namespace cairn::replica {
namespace {

bool IsChain(const std::vector<BlockPtr>& blocks) {
  for (std::size_t i = 1; i < blocks.size(); ++i) {
    if (blocks[i]->slot() != blocks[i - 1]->slot() + 1 ||
        blocks[i]->header.parent != blocks[i - 1]->hash) {
      return false;
    }
  }
  return !blocks.empty();
}

}  // namespace

Repair::Repair(std::vector<Hole> holes) : holes_(std::move(holes)) {
  Slot previous_last = 0;
  for (const Hole& hole : holes_) {
    CAIRN_CHECK(previous_last < hole.first && hole.first <= hole.last,
                "holes are ascending and apart from each other");
    previous_last = hole.last;
  }
}

Slot Repair::missing() const {
  Slot missing = 0;
  for (const Hole& hole : holes_) {
    missing += hole.last - hole.first + 1;
  }
  return missing;
}

Repair::Range Repair::NextRange() const {
  CAIRN_CHECK(!complete(), "only what is lost is asked for");
  // Request the upper end of a hole, because only there is the expected hash known.
  const Hole& hole = holes_.back();
  return {hole.last - std::min(batch_blocks_ - 1, hole.last - hole.first), hole.last};
}

std::vector<BlockPtr> Repair::FillHoles(const std::vector<BlockPtr>& blocks) {
  std::vector<BlockPtr> repaired;
  if (complete() || !IsChain(blocks)) {
    return repaired;
  }
  const Range requested = NextRange();
  const Slot first = blocks.front()->slot();
  const Slot last = blocks.back()->slot();
  if (first == requested.first && last < requested.last) {
    batch_blocks_ =
        last - first + 1;  // No more fit into a message, so request fewer to reach the end.
  }
  for (auto hole = holes_.begin(); hole != holes_.end();) {
    const std::vector<BlockPtr> filled = Fill(&*hole, blocks);
    repaired.insert(repaired.end(), filled.begin(), filled.end());
    const bool closed = !filled.empty() && filled.front()->slot() == hole->first;
    if (!filled.empty()) {
      batch_blocks_ = std::min(batch_blocks_ * 2, kMaxBatchBlocks);
      hole->last = filled.front()->slot() - 1;
      hole->hash = filled.front()->header.parent;
    }
    hole = closed ? holes_.erase(hole) : std::next(hole);
  }
  return repaired;
}

void Repair::DropBelow(Slot base) {
  std::erase_if(holes_, [&](const Hole& hole) { return hole.last < base; });
  if (!holes_.empty()) {
    holes_.front().first = std::max(holes_.front().first, base);
  }
}

std::vector<BlockPtr> Repair::Fill(Hole* hole, const std::vector<BlockPtr>& blocks) {
  const Slot first = blocks.front()->slot();
  if (hole->last < first || hole->last > blocks.back()->slot() ||
      blocks[hole->last - first]->hash != hole->hash) {
    return {};
  }
  const Slot from = std::max(first, hole->first);
  return {blocks.begin() + static_cast<std::ptrdiff_t>(from - first),
          blocks.begin() + static_cast<std::ptrdiff_t>(hole->last - first + 1)};
}

}  // namespace cairn::replica
