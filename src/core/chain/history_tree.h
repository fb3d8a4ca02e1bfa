#pragma once
// The history: a Merkle tree (core/chain/merkle.h) whose entry number s is the hash of block s. Its root
// at size n commits to the blocks 0 … n - 1, so one signed root proves any of them.
//
// The hashes are kept in levels. Entry i of level L is the root over the leaves i * 256^L …
// (i + 1) * 256^L - 1, so a level is a plain row of hashes that only grows, and 256 of them are a
// tile of C2SP's tlog-tiles. All proofs, at every size so far, are computed from the levels.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "base/common/types.h"
#include "core/chain/merkle_path.h"

namespace cairn::chain {

/// log2 of the leaves below one entry of level 1, and so on.
inline constexpr int kLevelBits = 8;

/// Reads `count` entries of a level, from `first` on: 1 to 128 of them, never across the end of a
/// tile. Fewer come back if they can't be read.
using ReadLevel =
    std::function<std::vector<Hash>(std::size_t level, std::uint64_t first, std::size_t count)>;

/// The growing end of the history: a few hashes, enough to append blocks and to know the root.
class HistoryTree {
 public:
  /// An empty history.
  HistoryTree() = default;
  /// The history of the first `size` blocks. Nothing if a hash can't be read.
  [[nodiscard]] static std::optional<HistoryTree> Resume(std::uint64_t size, const ReadLevel& read);

  /// Appends the block at slot size(). Returns the next entry of each level that gets one, level 0
  /// first: one hash, and in one of 256 cases two or more.
  std::vector<Hash> Append(const Hash& block);
  /// The same for an entry of level 0, which is all that remains of a pruned block.
  std::vector<Hash> AppendLeaf(const Hash& leaf);

  /// The number of blocks.
  [[nodiscard]] std::uint64_t size() const { return size_; }
  [[nodiscard]] Hash Root() const;

 private:
  std::uint64_t size_ = 0;
  std::vector<Hash> peaks_;  // the root of a full subtree for each bit of the size, largest first
};

/// Entries that a level has in a history of `size` blocks.
[[nodiscard]] constexpr std::uint64_t EntriesOf(std::size_t level, std::uint64_t size) {
  const std::size_t bits = level * kLevelBits;
  return bits < 64 ? size >> bits : 0;
}

/// The root over the blocks begin … end - 1, for the functions of core/chain/merkle_path.h. It reads at
/// most two tiles a level. Requires: a subtree of a tree whose entries the levels have.
[[nodiscard]] SubtreeRoot FromLevels(ReadLevel read);

}  // namespace cairn::chain
