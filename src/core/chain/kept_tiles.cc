#include "core/chain/kept_tiles.h"

#include <algorithm>
#include <utility>

#include "base/common/check.h"
#include "core/chain/history_tree.h"

namespace cairn::chain {
namespace {

std::uint64_t TileCovering(std::size_t level, Slot slot) { return LevelSize(level + 1, slot); }

}  // namespace

KeptTiles::KeptTiles(Slot until, std::vector<Slot> pinned, Slot from)
    : until_(until), pinned_(std::move(pinned)), from_(from) {
  CAIRN_CHECK(std::ranges::is_sorted(pinned_), "the pinned blocks ascend");
}

std::uint64_t KeptTiles::NextKept(std::size_t level, std::uint64_t tile) const {
  const std::uint64_t newest = TileCovering(level, from_);
  if (tile <= TileCovering(level, until_) || tile >= newest) {
    return tile;
  }
  const auto pinned = std::ranges::partition_point(
      pinned_, [level, tile](Slot slot) { return TileCovering(level, slot) < tile; });
  return pinned == pinned_.end() ? newest : std::min(newest, TileCovering(level, *pinned));
}

bool KeptTiles::Covers(Slot slot) const { return Has(0, TileCovering(0, slot)); }

std::vector<KeptTiles::Gap> KeptTiles::Gaps(std::size_t level) const {
  std::vector<Gap> gaps;
  for (std::uint64_t tile = TileCovering(level, until_) + 1; tile < TileCovering(level, from_);) {
    const std::uint64_t kept = NextKept(level, tile);
    if (kept > tile) {
      gaps.push_back({tile, kept});
    }
    tile = kept + 1;
  }
  return gaps;
}

}  // namespace cairn::chain
