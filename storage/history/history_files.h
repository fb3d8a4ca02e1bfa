#pragma once
// Stores the levels of the history tree (core/chain/history_tree.h) in history/0, history/1, …
//
// Each file is a plain array of its level's 32-byte hashes, without header or index. File 0 holds
// only complete tiles of 256 hashes; the rest is in memory, and is read from the ledger after a
// start. Nothing is synced, because everything can be rebuilt. Tiles that the cluster has dropped
// (core/chain/kept_tiles.h) are holes in the files, and take no space.
//
// This class has no lock and no thread; HistoryStore (history_store.h) adds both.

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
  static constexpr std::size_t kTileSize = std::size_t{1} << chain::kLevelBits;

  /// Opens or creates the files in `directory`, and truncates them to at most `max_size` blocks.
  /// Empties them if the parent hash of a dropped tile is missing. Returns kOther on an I/O error.
  static Result<HistoryFiles> Open(const std::string& directory, Slot max_size);

  [[nodiscard]] const chain::HistoryTree& tree() const { return tree_; }
  /// Appends the block at slot tree().size(), in memory only.
  void Add(const Hash& block);
  /// Like Add, but takes the block's leaf hash.
  void AddLeaf(const Hash& leaf);
  /// Implements chain::LevelReader: returns fewer hashes if a read fails.
  [[nodiscard]] std::vector<Hash> Read(std::size_t level, std::uint64_t first,
                                       std::size_t count) const;

  /// Like Read, but within one tile, and verifies hashes from a file against their ancestors, up to
  /// one in memory. Returns no hashes and sets valid_blocks() if that fails.
  [[nodiscard]] std::vector<Hash> ReadChecked(std::size_t level, std::uint64_t first,
                                              std::size_t count) const;
  /// Returns the number of blocks before the first damage that ReadChecked has found, if any.
  [[nodiscard]] const std::optional<Slot>& valid_blocks() const { return valid_blocks_; }

  /// Returns true if both the tile and its parent hash are in the files.
  [[nodiscard]] bool IsWritten(std::size_t level, std::uint64_t tile) const {
    return level + 1 < levels_.size() && (tile + 1) * kTileSize <= levels_.at(level).tail_start &&
           tile < levels_.at(level + 1).in_file;
  }
  /// Returns true if the tile's root equals its parent hash, or if a file can't be read. Requires:
  /// IsWritten. May run while another thread adds blocks.
  [[nodiscard]] bool MatchesParent(std::size_t level, std::uint64_t tile) const;

  /// Returns true if the hashes that Open loaded into memory match the kept tiles below them.
  [[nodiscard]] bool TailMatches(const chain::KeptTiles& kept) const;

  /// Consecutive hashes of one level that are to be written.
  struct Chunk {
    std::size_t level = 0;
    std::uint64_t first = 0;  ///< The index of the first hash.
    std::vector<Hash> hashes;
  };
  [[nodiscard]] std::vector<Chunk> UnwrittenChunks() const;
  /// Writes the chunk at its offset. May run while another thread adds blocks.
  [[nodiscard]] Status Write(const Chunk& chunk) const;
  /// Records that the chunk was written, and drops its complete tiles from memory.
  void MarkWritten(const Chunk& chunk);
  /// Resizes the files for a history of `size` blocks; unwritten ranges become holes. Only a later
  /// Open sees the result.
  [[nodiscard]] Status Resize(Slot size) const;
  /// Frees the disk space of all tiles that are not kept. May run while another thread adds blocks.
  [[nodiscard]] Status KeepOnly(const chain::KeptTiles& kept) const;

 private:
  struct Level {
    std::string path;
    FileDescriptor file;
    std::uint64_t tail_start = 0;  // The complete tiles before this index are only in the file.
    std::vector<Hash> tail;        // The hashes from tail_start on.
    std::uint64_t in_file = 0;     // The number of hashes in the file.
    // Caches the last verified tile, because a proof reads it several times.
    mutable std::optional<std::uint64_t> checked_tile;
    mutable std::vector<Hash> checked_hashes;

    [[nodiscard]] std::uint64_t count() const { return tail_start + tail.size(); }
  };

  std::array<Level, 64 / chain::kLevelBits> levels_;
  chain::HistoryTree tree_;
  mutable std::optional<Slot> valid_blocks_;
};

}  // namespace cairn::storage
