#include "core/chain/kept_tiles.h"

#include <algorithm>
#include <utility>

#include "base/common/check.h"
#include "core/chain/history_tree.h"

namespace cairn::chain {
namespace {

std::uint64_t TileOver(std::size_t level, Slot slot) { return EntriesOf(level + 1, slot); }

}  // namespace

KeptTiles::KeptTiles(Slot until, std::vector<Slot> pinned, Slot from)
    : until_(until), pinned_(std::move(pinned)), from_(from) {
  CAIRN_CHECK(std::ranges::is_sorted(pinned_), "the pinned blocks ascend");
}

std::uint64_t KeptTiles::Next(std::size_t level, std::uint64_t tile) const {
  const std::uint64_t newest = TileOver(level, from_);
  if (tile <= TileOver(level, until_) || tile >= newest) {
    return tile;
  }
  const auto pinned = std::ranges::partition_point(
      pinned_, [level, tile](Slot slot) { return TileOver(level, slot) < tile; });
  return pinned == pinned_.end() ? newest : std::min(newest, TileOver(level, *pinned));
}

bool KeptTiles::Covers(Slot slot) const { return Has(0, TileOver(0, slot)); }

std::vector<KeptTiles::Gap> KeptTiles::GapsOf(std::size_t level) const {
  std::vector<Gap> gaps;
  for (std::uint64_t tile = TileOver(level, until_) + 1; tile < TileOver(level, from_);) {
    const std::uint64_t kept = Next(level, tile);
    if (kept > tile) {
      gaps.push_back({tile, kept});
    }
    tile = kept + 1;
  }
  return gaps;
}

}  // namespace cairn::chain
