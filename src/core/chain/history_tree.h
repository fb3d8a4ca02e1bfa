#pragma once
// The history is a Merkle tree (merkle.h) whose leaf s is made from the hash of block s. Its root
// at size n commits to the blocks [0, n), so one signed root can prove any of them.
//
// The hashes are stored in levels. Entry i of level L is the root over the i-th run of 256^L
// leaves, so each level is an append-only array, and 256 entries form a tile as in C2SP's
// tlog-tiles. The levels suffice to compute any proof at any past size.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "base/common/types.h"
#include "core/chain/merkle_path.h"

namespace cairn::chain {

/// Each entry of a level covers 2^kLevelBits entries of the level below.
inline constexpr int kLevelBits = 8;

/// Reads `count` entries (1 to 128, all in one tile) of a level, starting at `first`. Returns fewer
/// entries if some can't be read.
using LevelReader =
    std::function<std::vector<Hash>(std::size_t level, std::uint64_t first, std::size_t count)>;

/// The right edge of the history: the few hashes needed to append blocks and compute the root.
class HistoryTree {
 public:
  HistoryTree() = default;
  /// Loads the history of the first `size` blocks. Returns nullopt if a hash can't be read.
  [[nodiscard]] static std::optional<HistoryTree> Load(std::uint64_t size, const LevelReader& read);

  /// Appends the hash of the block at slot size(). Returns the new entries for the caller to store,
  /// one per level from level 0 up. Only every 256th call returns more than one.
  std::vector<Hash> Append(const Hash& block);
  /// Like Append, but takes the level 0 entry, which is all that remains of a pruned block.
  std::vector<Hash> AppendLeaf(const Hash& leaf);

  /// Returns the number of blocks.
  [[nodiscard]] std::uint64_t size() const { return size_; }
  [[nodiscard]] Hash Root() const;

 private:
  std::uint64_t size_ = 0;
  std::vector<Hash> peaks_;  // one full subtree's root per set bit of size_, largest first
};

/// Returns the number of entries in a level of a history of `size` blocks.
[[nodiscard]] constexpr std::uint64_t LevelSize(std::size_t level, std::uint64_t size) {
  const std::size_t bits = level * kLevelBits;
  return bits < 64 ? size >> bits : 0;
}

/// Adapts `read` for the functions of merkle_path.h. Each call reads at most two tiles per level.
/// Requires: each requested range is a subtree of a tree whose entries are in the levels.
[[nodiscard]] SubtreeRootFn MakeSubtreeRootFn(LevelReader read);

}  // namespace cairn::chain
