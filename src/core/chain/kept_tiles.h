#pragma once
// The tiles that remain of a history (core/chain/history_tree.h) whose cluster drops the hashes of pruned
// blocks. At each level they are the tiles over some blocks, so the tile above a kept one is kept, too.
// A proof reads only the tiles over its blocks, and over the newest block of each of its heads.

#include <cstddef>
#include <cstdint>
#include <vector>

#include "base/common/types.h"

namespace cairn::chain {

class KeptTiles {
 public:
  /// Keeps all tiles.
  KeptTiles() = default;
  /// Keeps the tiles over the blocks up to `until`, over those from `from` on, and over the `pinned`
  /// ones, which must ascend.
  KeptTiles(Slot until, std::vector<Slot> pinned, Slot from);

  /// The first kept tile of the level whose number is `tile` or greater.
  [[nodiscard]] std::uint64_t Next(std::size_t level, std::uint64_t tile) const;
  [[nodiscard]] bool Has(std::size_t level, std::uint64_t tile) const {
    return Next(level, tile) == tile;
  }
  /// Whether the tiles over this block are kept.
  [[nodiscard]] bool Covers(Slot slot) const;
  /// All blocks from this slot on are covered.
  [[nodiscard]] Slot from() const { return from_; }

  /// The tiles begin … end - 1 of a level.
  struct Gap {
    std::uint64_t begin = 0;
    std::uint64_t end = 0;

    friend bool operator==(const Gap&, const Gap&) = default;
  };
  /// The tiles of the level that are not kept, ascending.
  [[nodiscard]] std::vector<Gap> GapsOf(std::size_t level) const;

 private:
  Slot until_ = 0;
  std::vector<Slot> pinned_;
  Slot from_ = 0;
};

}  // namespace cairn::chain
