#include "core/checkpoint/contents.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "base/common/check.h"
#include "base/common/coding.h"
#include "base/common/return_if_error.h"
#include "base/common/signers.h"
#include "core/chain/block_format.h"
#include "core/chain/merkle.h"
#include "core/kv/record.h"
#include "core/kv/retention.h"
#include "core/kv/store.h"
#include "core/kv/table_rows.h"

namespace cairn::checkpoint {
namespace {

constexpr std::string_view kBlockRows = "B";
constexpr std::string_view kBlockRowsEnd = "C";
constexpr std::string_view kTileRows = "T";
constexpr std::string_view kTileRowsEnd = "U";
// The position row starts with the table's format. A file always has 5 there, whatever the state's.
constexpr char kTableFormatByte = kv::kTableVersionWithPlacedValues;
static_assert(kTableFormatByte == 5,
              "the digest covers this byte, so all releases must write the same");

constexpr std::size_t kHashesPerTile = std::size_t{1} << chain::kLevelBits;
constexpr std::size_t kHashBytes = sizeof(Hash::bytes);

std::string BlockRowKey(Slot slot) { return std::string(kBlockRows) + OrderedU64(slot); }

std::string TileRowKey(std::size_t level, std::uint64_t number) {
  return std::string(kTileRows) + static_cast<char>(level) + OrderedU64(number);
}

/// Returns the number of hashes in a tile of the checkpoint at `slot`, or 0 if it does not exist.
std::size_t TileSize(std::size_t level, std::uint64_t number, Slot slot) {
  const std::uint64_t entries = chain::LevelSize(level, slot + 1);
  return number > entries / kHashesPerTile
             ? 0
             : std::min<std::uint64_t>(kHashesPerTile, entries - number * kHashesPerTile);
}

std::optional<std::string> GetTableRow(const kv::TableView& table, std::string_view key) {
  std::optional<std::string> found;
  table.Scan(key, std::string(key) + '\0', [&found](std::string_view, std::string_view value) {
    found = value;
    return false;
  });
  return found;
}

struct TablePosition {
  Slot slot = 0;
  Hash hash = {};
  Revision revision = 0;
};

std::optional<TablePosition> DecodePosition(std::string_view row) {
  Reader r(row);
  r.U8();
  const TablePosition position{r.U64(), r.Digest(), r.U64()};
  return r.AtEnd() ? std::optional(position) : std::nullopt;
}

Status CannotWriteError(Code code, const Source& source, const std::string& why) {
  return {code, "a checkpoint is not possible at slot " + std::to_string(source.slot) + ": " + why};
}

/// Returns the slot of the signer list before this block's list, or 0 if this list is the first.
std::optional<Slot> PreviousListSlot(const Block& block) {
  for (const Request& request : block.requests) {
    if (IsIdentifyRequest(request)) {
      const Result<SignerList> list = DecodeSigners(request.value);
      if (list.ok() && list->last_slot < block.slot()) {
        return list->last_slot;
      }
    }
  }
  return std::nullopt;
}

Result<std::map<Slot, BlockPtr>> BlocksToKeep(const Source& source) {
  std::map<Slot, BlockPtr> blocks;
  const auto keep = [&](Slot slot) -> Status {
    Result<BlockPtr> block = source.block(slot);
    CAIRN_RETURN_IF_ERROR(block.status());
    CAIRN_CHECK(block.value()->slot() == slot, "a source gives the block that was asked for");
    blocks[slot] = std::move(block).value();
    return Status::Ok();
  };
  for (const Slot slot : {Slot{0}, Slot{1}, source.slot}) {
    CAIRN_RETURN_IF_ERROR(keep(slot));
  }
  std::optional<Slot> list = 0;
  if (const std::optional<std::string> row = GetTableRow(*source.table, kv::kSignersRow)) {
    const Result<SignerList> signers = DecodeSigners(*row);
    list = signers.ok() && signers->last_slot <= source.slot ? std::optional(signers->last_slot)
                                                             : std::nullopt;
  }
  for (; list && *list != 0; list = PreviousListSlot(*blocks.at(*list))) {
    CAIRN_RETURN_IF_ERROR(keep(*list));
  }
  if (!list) {
    return CannotWriteError(Code::kIntegrity, source,
                            "the state's signers are not those of the chain");
  }
  return blocks;
}

/// Returns the tiles to keep at `slot`, given row "p" and the kept blocks. They depend only on the
/// chain, and every older checkpoint that can be a base has all of them that existed at its slot.
std::optional<chain::KeptTiles> TilesToKeep(Slot slot, const std::optional<std::string>& row,
                                            std::vector<Slot> blocks) {
  const std::optional<kv::Retention> retention = row ? kv::DecodeRetention(*row) : kv::Retention{};
  if (!retention || retention->hashes_from > slot) {
    return std::nullopt;
  }
  return chain::KeptTiles(retention->enabled_at, std::move(blocks),
                          retention->policy.drop_hashes ? slot : retention->hashes_from);
}

/// Checks a full tile against its entry in the level above, and the newest hash against its block,
/// because a checkpoint would make damage to the history permanent.
Result<std::vector<Hash>> ReadSourceTile(const Source& source, std::size_t level,
                                         std::uint64_t number, const Hash& newest) {
  const std::size_t count = TileSize(level, number, source.slot);
  std::vector<Hash> hashes;
  const auto read = [&](std::size_t from_level, std::uint64_t first, std::size_t wanted) {
    const std::vector<Hash> entries = source.levels(from_level, first, wanted);
    hashes.insert(hashes.end(), entries.begin(), entries.end());
    return entries.size() == wanted;
  };
  bool whole = true;
  for (std::size_t at = 0; at < count && whole; at += kHashesPerTile / 2) {
    whole = read(level, number * kHashesPerTile + at, std::min(count - at, kHashesPerTile / 2));
  }
  if (!whole || (count == kHashesPerTile && !read(level + 1, number, 1))) {
    return CannotWriteError(Code::kOther, source, "hashes of the history are missing");
  }
  const Hash above = hashes.back();
  hashes.resize(count);
  if ((count == kHashesPerTile && chain::MerkleRoot(hashes) != above) ||
      (level == 0 && number == source.slot / kHashesPerTile &&
       hashes.back() != chain::HashLeaf(ViewOf(newest.bytes)))) {
    return CannotWriteError(Code::kIntegrity, source, "the history is damaged");
  }
  return hashes;
}

Status AddTiles(const Source& source, const std::map<Slot, BlockPtr>& blocks, FileWriter* writer) {
  std::vector<Slot> slots;
  slots.reserve(blocks.size());
  for (const auto& [slot, block] : blocks) {
    slots.push_back(slot);
  }
  const std::optional<chain::KeptTiles> kept =
      TilesToKeep(source.slot, GetTableRow(*source.table, kv::kRetentionRow), std::move(slots));
  if (!kept) {
    return CannotWriteError(Code::kIntegrity, source, "the state's row of the policy is damaged");
  }
  const Hash& newest = blocks.at(source.slot)->hash;
  Writer head;
  for (std::size_t level = 0; TileSize(level, 0, source.slot) > 0; ++level) {
    for (std::uint64_t number = 0; TileSize(level, number, source.slot) > 0;
         number = kept->NextKept(level, number + 1)) {
      const Result<std::vector<Hash>> hashes = ReadSourceTile(source, level, number, newest);
      CAIRN_RETURN_IF_ERROR(hashes.status());
      head.Clear();
      for (const Hash& hash : hashes.value()) {
        head.Digest(hash);
      }
      CAIRN_RETURN_IF_ERROR(writer->Add({TileRowKey(level, number), head.bytes()}));
    }
  }
  return Status::Ok();
}

Status AddTableRow(const Source& source, std::string_view key, std::string_view row,
                   FileWriter* writer) {
  if (key < kv::kPositionRow) {
    return CannotWriteError(Code::kOther, source, "the state has a row of an unknown kind");
  }
  if (key == kv::kPositionRow) {
    return writer->Add({key, kTableFormatByte + std::string(row.substr(1))});
  }
  if (key.front() != kv::kEntryPrefix) {
    return writer->Add({key, row});
  }
  std::string_view value;
  if (kv::DecodeRecord(row, &value).placed) {
    return CannotWriteError(Code::kOther, source,
                            "the state gave the place of a value, not its bytes");
  }
  return writer->Add({key, row.substr(1, row.size() - value.size() - 1), value});
}

Status AddTable(const Source& source, FileWriter* writer) {
  Status status;
  const kv::TableView::Visit add = [&](std::string_view key, std::string_view row) {
    status = AddTableRow(source, key, row, writer);
    return status.ok();
  };
  source.table->Scan("", kv::kEffectRowsBegin, add);
  if (status.ok()) {
    source.table->Scan(kv::kEffectRowsEnd, "", add);
  }
  return status;
}

Status CorruptRowError(const FileReader& file, std::string_view row_kind) {
  return Status::Integrity("the checkpoint at slot " + std::to_string(file.index()->slot()) +
                           " has a wrong row of " + std::string(row_kind));
}

/// Scans rows until `visit` returns false, or returns nullopt to report a corrupt row.
Status ScanCheckedRows(const FileReader& file, std::string_view from, std::string_view to,
                       std::string_view row_kind,
                       const std::function<std::optional<bool>(const Row&)>& visit) {
  std::optional<bool> keep_going = true;
  const Status status = file.Scan(from, to, [&](const Row& row) {
    keep_going = visit(row);
    return keep_going.value_or(false);
  });
  return keep_going.has_value() ? status : CorruptRowError(file, row_kind);
}

bool IsRecordHead(std::string_view head) {
  Reader r(head);
  for (int number = 0; number < 5; ++number) {
    r.Varint();
  }
  return r.AtEnd();
}

Result<std::vector<BlockPtr>> ReadBlockRange(const FileReader& file, std::string_view from,
                                             std::string_view to) {
  std::vector<BlockPtr> blocks;
  const Status status =
      ScanCheckedRows(file, from, to, "a block", [&](const Row& row) -> std::optional<bool> {
        Result<BlockPtr> block = chain::DecodeBlock(row.head);
        if (!block.ok() || !row.value.empty() || row.key != BlockRowKey(block.value()->slot())) {
          return std::nullopt;
        }
        blocks.push_back(std::move(block).value());
        return true;
      });
  return status.ok() ? Result<std::vector<BlockPtr>>(std::move(blocks)) : status;
}

std::vector<Hash> DecodeHashes(std::string_view bytes) {
  std::vector<Hash> hashes(bytes.size() / kHashBytes);
  Reader r(bytes);
  for (Hash& hash : hashes) {
    hash = r.Digest();
  }
  return hashes;
}

}  // namespace

Result<IndexPtr> Write(const Source& source, const Sink& sink) {
  const std::optional<TablePosition> position =
      DecodePosition(GetTableRow(*source.table, kv::kPositionRow).value_or(""));
  if (!position || position->slot != source.slot || source.slot == 0) {
    return CannotWriteError(
        Code::kOther, source,
        "the state is at slot " + std::to_string(position ? position->slot : 0));
  }
  const Result<std::map<Slot, BlockPtr>> blocks = BlocksToKeep(source);
  CAIRN_RETURN_IF_ERROR(blocks.status());
  if (blocks->at(source.slot)->hash != position->hash) {
    return CannotWriteError(Code::kIntegrity, source, "the state is that of another block");
  }
  const std::optional<std::string> version = GetTableRow(*source.table, kv::kVersionRow);
  FileWriter writer(version ? Reader(*version).U32() : kFirstVersion, source.slot, sink);
  for (const auto& [slot, block] : blocks.value()) {
    CAIRN_RETURN_IF_ERROR(writer.Add({BlockRowKey(slot), block->encoded}));
  }
  CAIRN_RETURN_IF_ERROR(AddTiles(source, blocks.value(), &writer));
  CAIRN_RETURN_IF_ERROR(AddTable(source, &writer));
  return writer.Finish();
}

Status ScanTable(const FileReader& file, std::string_view from, std::string_view to,
                 const kv::TableView::Visit& visit) {
  std::string record;
  return ScanCheckedRows(
      file, std::max(from, kv::kPositionRow), to, "the state",
      [&](const Row& row) -> std::optional<bool> {
        if (row.key.front() != kv::kEntryPrefix) {
          record = row.head;
          if (row.key == kv::kPositionRow && record.starts_with(kTableFormatByte)) {
            record.front() = static_cast<char>(kv::TableVersionAt(file.index()->version()));
          }
          return row.value.empty() ? std::optional(visit(row.key, record)) : std::nullopt;
        }
        if (!IsRecordHead(row.head)) {
          return std::nullopt;
        }
        record.assign(1, '\0').append(row.head).append(row.value);
        return visit(row.key, record);
      });
}

Status LoadTable(const FileReader& file, kv::Table* table) {
  Status status = ScanTable(file, "", "", [table](std::string_view key, std::string_view value) {
    table->Put(key, value);
    return true;
  });
  if (status.ok()) {
    table->EndBlock();
  }
  return status;
}

Result<std::string> ReadTableRow(const FileReader& file, std::string_view key) {
  std::optional<std::string> found;
  const Status status = ScanTable(file, key, std::string(key) + '\0',
                                  [&found](std::string_view, std::string_view value) {
                                    found = value;
                                    return false;
                                  });
  if (found) {
    return std::move(*found);
  }
  return status.ok() ? Status::NotFound("the state at slot " +
                                        std::to_string(file.index()->slot()) + " has no such row")
                     : status;
}

Result<Revision> ReadRevision(const FileReader& file) {
  const Result<std::string> row = ReadTableRow(file, kv::kPositionRow);
  if (!row.ok() && row.status().code() != Code::kNotFound) {
    return row.status();
  }
  const std::optional<TablePosition> position =
      row.ok() ? DecodePosition(row.value()) : std::nullopt;
  if (!position || position->slot != file.index()->slot()) {
    return CorruptRowError(file, "the state's position");
  }
  return position->revision;
}

Result<BlockPtr> ReadBlock(const FileReader& file, Slot slot) {
  const std::string key = BlockRowKey(slot);
  const Result<std::vector<BlockPtr>> blocks = ReadBlockRange(file, key, key + '\0');
  CAIRN_RETURN_IF_ERROR(blocks.status());
  if (blocks->empty()) {
    return Status::NotFound("the checkpoint at slot " + std::to_string(file.index()->slot()) +
                            " does not keep block " + std::to_string(slot));
  }
  return blocks->front();
}

Result<std::vector<BlockPtr>> ReadBlocks(const FileReader& file) {
  Result<std::vector<BlockPtr>> blocks = ReadBlockRange(file, kBlockRows, kBlockRowsEnd);
  if (blocks.ok() && (blocks->size() < 2 || blocks->at(1)->slot() != 1 ||
                      blocks->back()->slot() != file.index()->slot())) {
    return Status::Integrity("the checkpoint at slot " + std::to_string(file.index()->slot()) +
                             " does not have block 0, block 1 and its own as the last one");
  }
  return blocks;
}

Result<chain::KeptTiles> ReadKeptTiles(const FileReader& file) {
  const Result<std::vector<BlockPtr>> blocks = ReadBlocks(file);
  const Result<std::string> row =
      blocks.ok() ? ReadTableRow(file, kv::kRetentionRow) : blocks.status();
  if (!row.ok() && row.status().code() != Code::kNotFound) {
    return row.status();
  }
  std::vector<Slot> slots(blocks->size());
  std::ranges::transform(blocks.value(), slots.begin(), &Block::slot);
  std::optional<chain::KeptTiles> kept = TilesToKeep(
      file.index()->slot(), row.ok() ? std::optional(row.value()) : std::nullopt, std::move(slots));
  return kept ? Result<chain::KeptTiles>(std::move(*kept)) : CorruptRowError(file, "the policy");
}

Status ScanTiles(const FileReader& file, const std::function<bool(const Tile& tile)>& visit) {
  const Result<chain::KeptTiles> kept = ReadKeptTiles(file);
  CAIRN_RETURN_IF_ERROR(kept.status());
  const Slot slot = file.index()->slot();
  Tile next;
  bool stopped = false;
  const Status status = ScanCheckedRows(
      file, kTileRows, kTileRowsEnd, "the history", [&](const Row& row) -> std::optional<bool> {
        const std::size_t count = TileSize(next.level, next.number, slot);
        if (count == 0 || row.key != TileRowKey(next.level, next.number) ||
            row.head.size() != count * kHashBytes || !row.value.empty()) {
          return std::nullopt;
        }
        next.hashes = DecodeHashes(row.head);
        stopped = !visit(next);
        next.number = kept->NextKept(next.level, next.number + 1);
        if (TileSize(next.level, next.number, slot) == 0) {
          next = {.level = next.level + 1};
        }
        return !stopped;
      });
  return status.ok() && !stopped && TileSize(next.level, next.number, slot) > 0
             ? CorruptRowError(file, "the history")
             : status;
}

chain::LevelReader MakeLevelReader(FileReader file) {
  return [file = std::move(file)](std::size_t level, std::uint64_t first, std::size_t count) {
    const Result<FoundRow> row = file.Find(TileRowKey(level, first / kHashesPerTile));
    const std::string_view tile = row.ok() ? std::string_view(row->head) : std::string_view();
    const std::size_t skipped =
        std::min<std::size_t>(first % kHashesPerTile * kHashBytes, tile.size());
    return DecodeHashes(tile.substr(skipped, count * kHashBytes));
  };
}

Result<chain::HistoryTree> CheckHistory(const FileReader& file) {
  const Result<std::vector<BlockPtr>> blocks = ReadBlocks(file);
  CAIRN_RETURN_IF_ERROR(blocks.status());
  const chain::LevelReader levels = MakeLevelReader(file);
  auto block = blocks->begin();
  Tile above;  // cached parent tile; level 0 means none
  bool fits = true;
  const Status read = ScanTiles(file, [&](const Tile& tile) {
    for (; tile.level == 0 && block != blocks->end() &&
           (*block)->slot() / kHashesPerTile == tile.number;
         ++block) {
      fits = fits && tile.hashes.at((*block)->slot() % kHashesPerTile) ==
                         chain::HashLeaf(ViewOf((*block)->hash.bytes));
    }
    if (fits && tile.hashes.size() == kHashesPerTile) {
      if (above.level != tile.level + 1 || above.number != tile.number / kHashesPerTile) {
        above = {tile.level + 1, tile.number / kHashesPerTile};
        above.hashes = levels(above.level, above.number * kHashesPerTile, kHashesPerTile);
      }
      const std::size_t at = tile.number % kHashesPerTile;
      fits = at < above.hashes.size() && above.hashes[at] == chain::MerkleRoot(tile.hashes);
    }
    return fits;
  });
  CAIRN_RETURN_IF_ERROR(read);
  std::optional<chain::HistoryTree> tree =
      fits ? chain::HistoryTree::Load(file.index()->slot() + 1, levels) : std::nullopt;
  return tree ? Result<chain::HistoryTree>(std::move(*tree)) : CorruptRowError(file, "the history");
}

}  // namespace cairn::checkpoint
