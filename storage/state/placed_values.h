#pragma once
// Key-value separation (Lu et al., "WiscKey", FAST 2016): a large value is written once, in its block, and
// its record in the state (kv/record.h) has its place instead.
//
//   place   u32 length | u32 offset in the encoded block of the record's slot | u64 XXH3 of the value
//
// A place names no file, so it stays true when the ledger is salvaged or a block is fetched again. Only
// blocks that are durable in the files of ledger/large_blocks.h are used. Any other value stays in
// its record; readers of the state see no difference.
//
// A place whose slot is at or below the base names a block that is pruned. The key has not changed since,
// so its value is looked up in the base's file, and checked in the same way. Its offset means nothing.

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "kv/value_finder.h"
#include "storage/checkpoints/base_file.h"
#include "storage/ledger/ledger.h"
#include "storage/state/state_overlay.h"

namespace cairn::storage {

class PlacedValues {
 public:
  /// `ledger` is not owned; null: no value is placed. `cache_bytes`: memory for values that were read.
  /// `base`: null if the ledger has none.
  PlacedValues(const Ledger* ledger, std::size_t cache_bytes,
               std::shared_ptr<const BaseFile> base = nullptr)
      : ledger_(ledger), base_(std::move(base)), cache_bytes_(cache_bytes) {}

  /// The following records come from this block, which must live until EndBlock.
  void BeginBlock(const Block& block);
  void EndBlock() { finder_ = kv::ValueFinder(); }
  /// The place of the value; nothing if the value must stay in its record.
  [[nodiscard]] std::optional<std::string> Place(std::string_view value);
  /// The same for a value that the base has.
  [[nodiscard]] static std::optional<std::string> PlaceInBase(std::string_view value);

  /// Whether this entry of the table is a record with a place. The functions below require that.
  [[nodiscard]] bool IsPlaced(std::string_view key, std::string_view record) const;
  [[nodiscard]] static Slot SlotOf(std::string_view record);
  /// The record with its value. Integrity if the value is not at its place: the block, the base or the
  /// record is damaged. Other if the disk can't be read. Any thread may call it.
  [[nodiscard]] Result<std::string> Load(std::string_view key, std::string_view record) const;
  /// Like Load, for a value that may soon be read again.
  [[nodiscard]] Result<std::string> LoadCached(std::string_view key, std::string_view record);
  /// The file that has the record's value; null if a block has it.
  [[nodiscard]] std::shared_ptr<CheckpointFile> FileOf(std::string_view record) const;

 private:
  const Ledger* ledger_;
  std::shared_ptr<const BaseFile> base_;
  std::size_t cache_bytes_;
  Overlay cache_;           // from records with places to records with values
  kv::ValueFinder finder_;  // finds nothing in a block whose values are not placed
};

}  // namespace cairn::storage
