#pragma once
// Writes and reads the contents of a checkpoint at slot c: everything that a node needs from the
// blocks up to c. Each row (part.h) has one of these keys, and the given data in its head:
//
//   "B" slot (8, BE)            An encoded block: blocks 0, 1 and c, and those that name signers.
//   "T" u8 level, tile (8, BE)  1 to 256 hashes of that level of the history of c + 1 blocks. If
//                               the cluster drops hashes, row "p" determines the omitted tiles.
//   "k" key                     The record's head (core/kv/record.h) without its flags. The row's
//                               value is the key's whole value.
//   any other table key         The table's bytes (core/kv/state_machine.h), except for "e" rows.
//
// Equal chains give identical files. Memory use does not grow with the number of rows. The read
// functions return kIntegrity if a part is damaged or a row does not match its key.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/common/block.h"
#include "base/common/return_if_error.h"
#include "base/common/status.h"
#include "core/chain/history_tree.h"
#include "core/chain/kept_tiles.h"
#include "core/checkpoint/file_reader.h"
#include "core/checkpoint/file_writer.h"
#include "core/kv/base.h"
#include "core/kv/table.h"

namespace cairn::checkpoint {

/// The inputs for writing a checkpoint.
struct Source {
  Slot slot = 0;  ///< At least 1.
  /// The state right after the block at `slot`.
  const kv::TableView* table = nullptr;
  /// Returns a decided block. Blocks below an older base come from that base (ReadBlock).
  std::function<Result<BlockPtr>(Slot slot)> block = {};
  /// Reads a history of at least slot + 1 blocks. Tiles that an older base dropped may be missing.
  chain::LevelReader levels = {};
};

/// Writes the whole file, with the table's cluster version. Returns kOther if the table is not at
/// `source.slot` or hashes are missing, and kIntegrity if table, blocks and history disagree.
[[nodiscard]] Result<IndexPtr> Write(const Source& source, const Sink& sink);

/// Calls `visit` in order with each table row in [from, to), until it returns false. An empty `to`
/// means no limit. Records are in the table's encoding, and are fully merged (core/kv/record.h).
[[nodiscard]] Status ScanTable(const FileReader& file, std::string_view from, std::string_view to,
                               const kv::TableView::Visit& visit);
/// Loads all table rows into the empty in-memory `table`, and calls its EndBlock.
[[nodiscard]] Status LoadTable(const FileReader& file, kv::Table* table);
/// Returns the table's value for `key`, or kNotFound.
[[nodiscard]] Result<std::string> ReadTableRow(const FileReader& file, std::string_view key);
/// Returns the store's revision after the block at the file's slot.
[[nodiscard]] Result<Revision> ReadRevision(const FileReader& file);

/// Returns the block at `slot`, or kNotFound if the file does not keep it.
[[nodiscard]] Result<BlockPtr> ReadBlock(const FileReader& file, Slot slot);
/// Returns all blocks that the file keeps, in ascending order. The last is at the file's slot.
[[nodiscard]] Result<std::vector<BlockPtr>> ReadBlocks(const FileReader& file);

/// A history level's entries from 256 * `number` on. Only a level's last tile has fewer than 256.
struct Tile {
  std::size_t level = 0;
  std::uint64_t number = 0;
  std::vector<Hash> hashes = {};
};
/// Returns the set of tiles that the file keeps.
[[nodiscard]] Result<chain::KeptTiles> ReadKeptTiles(const FileReader& file);
/// Calls `visit` for each kept tile, ordered by level and number, until it returns false.
[[nodiscard]] Status ScanTiles(const FileReader& file,
                               const std::function<bool(const Tile& tile)>& visit);
/// Returns a reader for the history up to the file's slot. Each call of the reader loads one part,
/// and returns no hashes if the part is damaged or the tile is not kept.
[[nodiscard]] chain::LevelReader MakeLevelReader(FileReader file);
/// Reads all tiles and returns the history up to the file's slot. Returns kIntegrity if a full tile
/// does not match its entry in the level above, or a kept block does not match its leaf.
[[nodiscard]] Result<chain::HistoryTree> CheckHistory(const FileReader& file);

/// Adapts a copy of `file` to kv::Base, for reads of past revisions. Fails if ReadRevision fails.
[[nodiscard]] inline Result<kv::Base> MakeBase(const FileReader& file) {
  const Result<Revision> revision = ReadRevision(file);
  CAIRN_RETURN_IF_ERROR(revision.status());
  return kv::Base{
      file.index()->slot(), revision.value(),
      [file](std::string_view from, std::string_view to, const kv::TableView::Visit& visit) {
        return ScanTable(file, from, to, visit);
      }};
}

}  // namespace cairn::checkpoint
