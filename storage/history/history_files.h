#pragma once
// The levels of the history tree (core/chain/history_tree.h) in the files history/0, history/1, …
//
// A file is the plain row of its level's hashes, 32 bytes each: no header, no index. File 0 has whole
// tiles of 256 hashes only. What follows them is in memory, and comes from the ledger after a start.
// This class syncs nothing, because all of it can be made again. Tiles that the cluster has dropped
// (core/chain/kept_tiles.h) are holes in the files, which take no space.
//
// This class has no lock and no thread (history_store.h has both).

#include <array>
#include <optional>
#include <string>
#include <vector>

#include "base/common/status.h"
#include "base/common/types.h"
#include "core/chain/history_tree.h"
#include "core/chain/kept_tiles.h"
#include "storage/files/files.h"

namespace cairn::storage {

class HistoryFiles {
 public:
  /// Hashes of a tile.
  static constexpr std::size_t kTile = std::size_t{1} << chain::kLevelBits;

  /// Opens the files in `directory`, which it makes if it is missing, and cuts off what is beyond
  /// the first `most` blocks; all of them, if an entry is missing above a hole. Other if that is not
  /// possible.
  static Result<HistoryFiles> Open(const std::string& directory, Slot most);

  [[nodiscard]] const chain::HistoryTree& tree() const { return tree_; }
  /// Adds the block at slot tree().size(), in memory only.
  void Add(const Hash& block);
  /// The same for the block's entry of level 0.
  void AddLeaf(const Hash& leaf);
  /// As chain::ReadLevel: fewer hashes come back if they can't be read.
  [[nodiscard]] std::vector<Hash> Read(std::size_t level, std::uint64_t first,
                                       std::size_t count) const;

  /// Like Read, within one tile, but what comes from a file is checked against the entries above it, up to
  /// one in memory. Nothing comes back if that fails; then sound() says so.
  [[nodiscard]] std::vector<Hash> ReadChecked(std::size_t level, std::uint64_t first,
                                              std::size_t count) const;
  /// Set if ReadChecked has met damage: the number of blocks before it.
  [[nodiscard]] const std::optional<Slot>& sound() const { return sound_; }

  /// Whether the files have this tile, and the entry above it.
  [[nodiscard]] bool HasWritten(std::size_t level, std::uint64_t tile) const {
    return level + 1 < levels_.size() && (tile + 1) * kTile <= levels_.at(level).written &&
           tile < levels_.at(level + 1).saved;
  }
  /// Whether the tile fits the entry above it; also true if a file can't be read. Requires:
  /// HasWritten. May run while another thread adds blocks.
  [[nodiscard]] bool FitsAbove(std::size_t level, std::uint64_t tile) const;

  /// Whether the entries in memory, which Open took from the files, fit the kept tiles below them.
  [[nodiscard]] bool EdgeFits(const chain::KeptTiles& kept) const;

  /// What the files lack.
  struct Piece {
    std::size_t level = 0;
    std::uint64_t first = 0;  ///< The index of the first hash.
    std::vector<Hash> hashes;
  };
  [[nodiscard]] std::vector<Piece> Unwritten() const;
  /// Writes the piece to its place. May run while another thread adds blocks.
  [[nodiscard]] Status Write(const Piece& piece) const;
  /// The piece was written: memory forgets its whole tiles.
  void Forget(const Piece& piece);
  /// Gives the files the lengths of a history of `size` blocks. What was not written becomes a hole.
  /// Only a later Open sees the result.
  [[nodiscard]] Status Lengthen(Slot size) const;
  /// Gives the space of all other tiles back. May run while another thread adds blocks.
  [[nodiscard]] Status KeepOnly(const chain::KeptTiles& kept) const;

 private:
  struct Level {
    std::string path;
    FileDescriptor file;
    std::uint64_t written = 0;  // hashes that are in the file only: whole tiles
    std::vector<Hash> fresh;    // those that follow them
    std::uint64_t saved = 0;    // hashes in the file
    // The last tile that was checked: a proof reads it several times.
    mutable std::optional<std::uint64_t> checked;
    mutable std::vector<Hash> checked_hashes;

    [[nodiscard]] std::uint64_t count() const { return written + fresh.size(); }
  };

  std::array<Level, 64 / chain::kLevelBits> levels_;
  chain::HistoryTree tree_;
  mutable std::optional<Slot> sound_;
};

}  // namespace cairn::storage
