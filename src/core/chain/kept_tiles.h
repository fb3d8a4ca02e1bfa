#pragma once
// Describes which tiles of the history (history_tree.h) remain when a cluster drops the hashes of
// pruned blocks. Every level keeps the tiles that cover a given set of blocks, so a kept tile's
// parent is kept too. A proof reads only the tiles covering its blocks and each head's last block.

#include <cstddef>
#include <cstdint>
#include <vector>

#include "base/common/types.h"

namespace cairn::chain {

class KeptTiles {
 public:
  /// Keeps all tiles.
  KeptTiles() = default;
  /// Keeps the tiles that cover the slots up to and including `until`, the `pinned` slots, and the
  /// slots from `from` on. Requires: `pinned` is sorted.
  KeptTiles(Slot until, std::vector<Slot> pinned, Slot from);

  /// Returns the number of the level's first kept tile at or after `tile`.
  [[nodiscard]] std::uint64_t NextKept(std::size_t level, std::uint64_t tile) const;
  [[nodiscard]] bool Has(std::size_t level, std::uint64_t tile) const {
    return NextKept(level, tile) == tile;
  }
  /// Returns true if the tiles that cover the block at `slot` are kept.
  [[nodiscard]] bool Covers(Slot slot) const;
  /// Returns the slot from which on all blocks are covered.
  [[nodiscard]] Slot from() const { return from_; }

  /// The tiles [begin, end) of a level.
  struct Gap {
    std::uint64_t begin = 0;
    std::uint64_t end = 0;

    friend bool operator==(const Gap&, const Gap&) = default;
  };
  /// Returns the level's ranges of dropped tiles, in ascending order.
  [[nodiscard]] std::vector<Gap> Gaps(std::size_t level) const;

 private:
  Slot until_ = 0;
  std::vector<Slot> pinned_;
  Slot from_ = 0;
};

}  // namespace cairn::chain
