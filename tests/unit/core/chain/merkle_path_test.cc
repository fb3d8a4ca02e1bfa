#include "core/chain/merkle_path.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <sstream>
#include <string>

#include "base/text/text.h"
#include "core/chain/merkle.h"
#include "tests/unit/core/chain/leaf.h"
#include "tests/unit/core/chain/merkle_vectors.h"

namespace cairn::chain {
namespace {

constexpr std::size_t kMost = 40;

std::optional<Hash> RootOfFirst(std::uint64_t begin, std::uint64_t end) {
  const std::vector<Hash> leaves = Leaves(end);
  return MerkleRoot({leaves.begin() + static_cast<long>(begin), leaves.end()});
}

/// All wrong paths that are near the right one.
std::vector<MerklePath> Damaged(const MerklePath& path) {
  std::vector<MerklePath> all;
  for (std::size_t at = 0; at <= path.size(); ++at) {
    all.push_back(path);
    all.back().insert(all.back().begin() + static_cast<long>(at), Hash{});
    if (at < path.size()) {
      all.push_back(path);
      all.back().erase(all.back().begin() + static_cast<long>(at));
      all.push_back(path);
      all.back()[at].bytes[at] ^= 1;
    }
  }
  return all;
}

TEST(MerklePathTest, EveryLeafOfEveryTreeHasAPathToItsRoot) {
  for (std::size_t size = 1; size <= kMost; ++size) {
    const std::vector<Hash> leaves = Leaves(size);
    const Hash root = MerkleRoot(leaves);
    for (std::size_t i = 0; i < size; ++i) {
      const MerklePath path = InclusionPathFromLeaves(leaves, i);
      EXPECT_EQ(RootFromInclusionPath(i, size, leaves[i], path), root) << i << " of " << size;
      EXPECT_NE(RootFromInclusionPath(i ^ 1, size, leaves[i], path), root) << i << " of " << size;
      for (const MerklePath& damaged : Damaged(path)) {
        EXPECT_NE(RootFromInclusionPath(i, size, leaves[i], damaged), root) << i << " of " << size;
      }
    }
    EXPECT_EQ(RootFromInclusionPath(size, size, leaves[0], {}), std::nullopt);
  }
}

/// The hash that a line of the vectors has; nothing if the line is no hash.
std::optional<Hash> HashIn(const std::string& line) {
  const std::optional<std::string> bytes = text::FromBase64(line);
  Hash hash;
  if (!bytes || bytes->size() != hash.bytes.size()) {
    return std::nullopt;
  }
  std::ranges::copy(*bytes, hash.bytes.begin());
  return hash;
}

TEST(MerklePathTest, JudgesAsOtherProgramsDo) {
  std::istringstream lines{std::string(kMerkleVectors)};
  std::vector<Hash> hashes;
  std::size_t judged = 0;
  for (std::string line; std::getline(lines, line);) {
    if (const std::optional<Hash> hash = HashIn(line)) {
      hashes.push_back(*hash);
      continue;
    }
    std::istringstream words(line);
    std::string verdict;
    std::string kind;
    std::uint64_t first = 0;
    std::uint64_t second = 0;
    words >> verdict >> kind >> first >> second;
    std::vector<Hash> given;
    for (std::size_t place = 0; words >> place;) {
      given.push_back(hashes.at(place));
    }
    const std::span<const Hash> path = std::span<const Hash>(given).subspan(2);
    const bool right = kind == "inclusion"
                           ? RootFromInclusionPath(first, second, given[0], path) == given[1]
                           : VerifyConsistency(first, given[0], second, given[1], path);
    EXPECT_EQ(right, verdict == "right") << line;
    ++judged;
  }
  EXPECT_EQ(judged, 142U);
}

TEST(MerklePathTest, ANodeIsNoLeaf) {
  const std::vector<Hash> leaves = Leaves(4);
  const MerklePath path = InclusionPathFromLeaves(leaves, 0);
  const MerklePath above(path.begin() + 1, path.end());
  EXPECT_EQ(RootFromInclusionPath(0, 4, HashChildren(leaves[0], leaves[1]), above), std::nullopt);
}

TEST(MerklePathTest, EveryTreeContinuesAllSmallerOnes) {
  for (std::size_t size = 1; size <= kMost; ++size) {
    const Hash root = *RootOfFirst(0, size);
    for (std::size_t old_size = 1; old_size <= size; ++old_size) {
      const Hash old_root = *RootOfFirst(0, old_size);
      const MerklePath path = *ConsistencyPath(old_size, size, RootOfFirst);
      EXPECT_TRUE(VerifyConsistency(old_size, old_root, size, root, path))
          << old_size << " to " << size;
      EXPECT_FALSE(VerifyConsistency(old_size, Hash{}, size, root, path))
          << old_size << " to " << size;
      EXPECT_FALSE(VerifyConsistency(old_size, old_root, size, Hash{}, path))
          << old_size << " to " << size;
      for (const MerklePath& damaged : Damaged(path)) {
        EXPECT_FALSE(VerifyConsistency(old_size, old_root, size, root, damaged))
            << old_size << " to " << size;
      }
    }
  }
}

TEST(MerklePathTest, NothingContinuesAnEmptyOrALargerTree) {
  const Hash root = *RootOfFirst(0, 5);
  EXPECT_FALSE(VerifyConsistency(0, MerkleRoot({}), 5, root, {}));
  EXPECT_FALSE(VerifyConsistency(6, root, 5, root, {}));
}

TEST(MerklePathTest, ThereIsNoPathIfAHashCannotBeRead) {
  const SubtreeRootFn unreadable = [](std::uint64_t, std::uint64_t) { return std::nullopt; };
  EXPECT_EQ(InclusionPath(2, 5, unreadable), std::nullopt);
  EXPECT_EQ(ConsistencyPath(2, 5, unreadable), std::nullopt);
}

}  // namespace
}  // namespace cairn::chain
