#pragma once
// What the rows of a checkpoint at slot c hold: all that a node needs of the blocks up to c.
//
//   "B" slot (8, BE)             head: an encoded block. Blocks 0, 1 and c, and those that name signers
//   "T" u8 level, tile (8, BE)   head: 1 to 256 hashes of that level of the history of c + 1 blocks.
//                                If the cluster drops hashes, the row "p" says which tiles are left out
//   "k" key                      head: the record's head (core/kv/record.h) without its flags; the whole value
//   any other key of the table   head: what the table has (core/kv/state_machine.h). The rows "e" are left out
//
// Equal chains give equal files, byte for byte. Memory does not grow with the rows. The functions that
// read return Integrity if a part is damaged, or if a row is not what its key says.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/common/block.h"
#include "base/common/status.h"
#include "core/chain/history_tree.h"
#include "core/chain/kept_tiles.h"
#include "core/checkpoint/file_reader.h"
#include "core/checkpoint/file_writer.h"
#include "core/kv/table.h"

namespace cairn::checkpoint {

/// From what a checkpoint is made.
struct Source {
  Slot slot = 0;  ///< 1 at least.
  /// The state right after the block at `slot`.
  const kv::TableView* table = nullptr;
  /// Gives a decided block. Those below an older base come from that base (ReadBlock).
  std::function<Result<BlockPtr>(Slot slot)> block = {};
  /// The history, of slot + 1 blocks or more. It may lack the tiles that an older base has dropped.
  chain::ReadLevel levels = {};
};

/// Writes the whole file; the cluster version is the table's. Other if the table is not at that slot, or
/// if hashes of the history are missing. Integrity if table, blocks and history do not fit each other.
[[nodiscard]] Result<IndexPtr> Write(const Source& source, const Sink& sink);

/// Calls `visit` with each key and value as the table has them, from <= key < to, in order, until it
/// returns false. An empty `to` means: to the end. No record continues.
[[nodiscard]] Status ScanTable(const FileReader& file, std::string_view from, std::string_view to,
                               const kv::TableView::Visit& visit);
/// Puts all rows of the table into an empty one, and ends one block. For tables in memory.
[[nodiscard]] Status LoadTable(const FileReader& file, kv::Table* table);
/// What the table has under the key. NotFound if it has nothing.
[[nodiscard]] Result<std::string> ReadTableRow(const FileReader& file, std::string_view key);
/// The revision of the store after the file's block.
[[nodiscard]] Result<Revision> ReadRevision(const FileReader& file);

/// NotFound if the file does not keep that block.
[[nodiscard]] Result<BlockPtr> ReadBlock(const FileReader& file, Slot slot);
/// All blocks that the file keeps, ascending. The last one is that at the file's slot.
[[nodiscard]] Result<std::vector<BlockPtr>> ReadBlocks(const FileReader& file);

/// The entries of a level of the history from 256 * `number` on. Only a level's last tile has fewer than 256.
struct Tile {
  std::size_t level = 0;
  std::uint64_t number = 0;
  std::vector<Hash> hashes = {};
};
/// The tiles that the file has.
[[nodiscard]] Result<chain::KeptTiles> ReadKeptTiles(const FileReader& file);
/// Calls `visit` for each of them, by level and then by number, until it returns false.
[[nodiscard]] Status ScanTiles(const FileReader& file,
                               const std::function<bool(const Tile& tile)>& visit);
/// The history of the blocks up to the file's slot. Each call reads a part; nothing comes back from a
/// damaged one, or from a tile that is not kept.
[[nodiscard]] chain::ReadLevel LevelsOf(FileReader file);
/// Reads all tiles, and returns the history of the blocks up to the file's slot. Integrity unless each
/// whole tile fits the entry above it, and each kept block its hash.
[[nodiscard]] Result<chain::HistoryTree> CheckHistory(const FileReader& file);

}  // namespace cairn::checkpoint
