#include "core/chain/history_tree.h"

#include <gtest/gtest.h>

#include <string>

#include "base/common/coding.h"
#include "core/chain/sha256.h"
#include "tests/unit/core/chain/history_levels.h"

namespace cairn::chain {
namespace {

constexpr std::size_t kBlocks = 66'000;  // the first entry of level 2 is there

Hash BlockHash(std::size_t slot) { return Sha256(std::to_string(slot)); }

const History& Long() {
  static const History history = [] {
    History growing;
    for (std::size_t slot = 0; slot < kBlocks; ++slot) {
      growing.Append(BlockHash(slot));
    }
    return growing;
  }();
  return history;
}

TEST(HistoryTreeTest, ItsRootIsThatOfTheHashesOfAllBlocks) {
  std::vector<Hash> leaves;
  for (std::size_t size = 0; size < 600; ++size) {
    EXPECT_EQ(Long().roots[size], MerkleRoot(leaves)) << size;
    leaves.push_back(HashLeaf(ViewOf(BlockHash(size).bytes)));
  }
}

TEST(HistoryTreeTest, ALevelGetsAnEntryForEvery256OfTheLevelBelow) {
  ASSERT_EQ(Long().levels.size(), 3U);
  for (std::size_t level = 0; level < 3; ++level) {
    EXPECT_EQ(Long().levels[level].size(), LevelSize(level, kBlocks)) << level;
  }
  EXPECT_EQ(Long().levels[2][0], Long().roots[65'536]);
}

TEST(HistoryTreeTest, ProofsOfEverySizeComeFromTheLevels) {
  const History& history = Long();
  const SubtreeRootFn root_of = MakeSubtreeRootFn(history.Read());
  for (const std::uint64_t size : {1, 2, 255, 256, 257, 511, 65'535, 65'536, 65'537, 65'999}) {
    for (const std::uint64_t slot : {0, 1, 255, 256, 300, 65'535, 65'536, 65'998}) {
      if (slot >= size) {
        continue;
      }
      const Hash leaf = HashLeaf(ViewOf(BlockHash(slot).bytes));
      const auto path = InclusionPath(slot, size, root_of);
      ASSERT_TRUE(path);
      EXPECT_EQ(RootFromInclusionPath(slot, size, leaf, *path), history.roots[size])
          << slot << " " << size;
      const auto way = ConsistencyPath(slot + 1, size, root_of);
      ASSERT_TRUE(way);
      EXPECT_TRUE(
          VerifyConsistency(slot + 1, history.roots[slot + 1], size, history.roots[size], *way))
          << slot << " " << size;
    }
  }
}

TEST(HistoryTreeTest, ResumesAtEverySizeFromTheLevels) {
  for (const std::uint64_t size : {0, 1, 255, 256, 257, 1000, 65'535, 65'536, 65'900}) {
    std::optional<HistoryTree> tree = HistoryTree::Load(size, Long().Read());
    ASSERT_TRUE(tree);
    EXPECT_EQ(tree->size(), size);
    EXPECT_EQ(tree->Root(), Long().roots[size]) << size;
    (void)tree->Append(BlockHash(size));
    EXPECT_EQ(tree->Root(), Long().roots[size + 1]) << size;
  }
}

TEST(HistoryTreeTest, DoesNotResumeWhereHashesAreMissing) {
  EXPECT_FALSE(HistoryTree::Load(kBlocks + 1, Long().Read()));
}

}  // namespace
}  // namespace cairn::chain
