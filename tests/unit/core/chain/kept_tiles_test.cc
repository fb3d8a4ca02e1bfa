#include "core/chain/kept_tiles.h"

#include <gtest/gtest.h>

#include <vector>

#include "core/chain/history_tree.h"

namespace cairn::chain {
namespace {

using TileGaps = std::vector<KeptTiles::Gap>;

TEST(KeptTilesTest, NothingIsDroppedBeforeTheGateOrWithoutABase) {
  for (const KeptTiles& kept : {KeptTiles(), KeptTiles(1, {2}, 0), KeptTiles(900, {2}, 1100)}) {
    for (const Slot slot : {0, 255, 256, 900, 1023, 1024, 1'000'000}) {
      EXPECT_TRUE(kept.Covers(slot)) << slot;
    }
    EXPECT_EQ(kept.Gaps(0), TileGaps());
  }
}

TEST(KeptTilesTest, EachLevelKeepsTheTilesOverTheSameBlocks) {
  const KeptTiles kept(300, {2, 1024, 1280, 1281, 200'000}, 400'000);
  EXPECT_EQ(kept.Gaps(0), (TileGaps{{2, 4}, {6, 781}, {782, 1562}}));
  EXPECT_EQ(kept.Gaps(1), (TileGaps{{1, 3}, {4, 6}}));
  EXPECT_EQ(kept.Gaps(2), TileGaps());
  EXPECT_EQ(kept.Gaps(7), TileGaps());
  EXPECT_EQ(kept.NextKept(0, 6), 781U);
  EXPECT_EQ(kept.NextKept(0, 5000), 5000U);
  EXPECT_TRUE(kept.Covers(511) && kept.Covers(1535) && kept.Covers(1562 * 256));
  EXPECT_FALSE(kept.Covers(512) || kept.Covers(1536) || kept.Covers(1562 * 256 - 1));
}

TEST(KeptTilesTest, ProofsBetweenCoveredBlocksReadNoOtherTile) {
  const std::vector<Slot> slots = {1, 255, 256, 1023, 65'535, 65'536, 70'000, 196'607, 262'144};
  // Only the reads count here, so the hashes may be any.
  for (const Slot slot : slots) {
    for (const Slot newest : slots) {
      if (newest < slot) {
        continue;
      }
      const KeptTiles kept(0, {slot}, newest);
      const LevelReader read = [&](std::size_t level, std::uint64_t first, std::size_t count) {
        return std::vector<Hash>(kept.Has(level, first / 256) ? count : 0);
      };
      const SubtreeRootFn roots = MakeSubtreeRootFn(read);
      EXPECT_TRUE(InclusionPath(slot, newest + 1, roots) && roots(0, slot + 1) &&
                  ConsistencyPath(slot + 1, newest + 1, roots) &&
                  HistoryTree::Load(newest + 1, read))
          << slot << " " << newest;
    }
  }
}

}  // namespace
}  // namespace cairn::chain
