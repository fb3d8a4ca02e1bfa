#include "sim/checkpoint_maker.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

#include "core/checkpoint/contents.h"
#include "sim/replay.h"

namespace cairn::sim {
namespace {

/// Above all keys of a table.
constexpr std::string_view kPaddingRows = "z";

/// A table with rows behind its own, each of which fills a part.
class Padded final : public kv::TableView {
 public:
  Padded(const kv::TableView* table, std::size_t rows) : table_(table), rows_(rows) {}

  void Scan(std::string_view from, std::string_view to, const Visit& visit) const override {
    bool goes_on = true;
    table_->Scan(from, to, [&](std::string_view key, std::string_view value) {
      goes_on = visit(key, value);
      return goes_on;
    });
    for (std::size_t row = 0; goes_on && to.empty() && row < rows_; ++row) {
      goes_on = visit(std::string(kPaddingRows) + OrderedU64(row),
                      std::string(checkpoint::kFullPartBytes, 'p'));
    }
  }

 private:
  const kv::TableView* table_;
  std::size_t rows_;
};

Result<CheckpointPtr> ReadBack(const std::string& bytes, std::size_t padding, const Disk& disk) {
  const Result<checkpoint::FileReader> reader = checkpoint::FileReader::FromString(bytes);
  if (!reader.ok()) {
    return reader.status();
  }
  const Result<Revision> revision = checkpoint::ReadRevision(reader.value());
  const Result<std::vector<BlockPtr>> kept = checkpoint::ReadBlocks(reader.value());
  if (!revision.ok() || !kept.ok()) {
    return revision.ok() ? kept.status() : revision.status();
  }
  const Result<chain::KeptTiles> tiles = checkpoint::ReadKeptTiles(reader.value());
  if (!tiles.ok()) {
    return tiles.status();
  }
  const checkpoint::Index& index = *reader->index();
  auto file = std::make_shared<Checkpoint>(Checkpoint{
      .base = {index.slot(), kept->back()->hash, index.digest(), index.version()},
      .held = {index.slot(), index.digest(), bytes.size() - padding * checkpoint::kFullPartBytes},
      .bytes = bytes,
      .reader = reader.value(),
      .revision = revision.value(),
      .kept = kept.value(),
      .tiles = tiles.value(),
      .chain = disk.blocks()});
  file->chain.resize(index.slot() + 1);
  const Status loaded = checkpoint::ScanTable(
      file->reader, "", kPaddingRows, [&file](std::string_view key, std::string_view value) {
        file->table.Put(key, value);
        return true;
      });
  return loaded.ok() ? Result<CheckpointPtr>(std::move(file)) : loaded;
}

}  // namespace

Result<CheckpointPtr> CheckpointMaker::Make(const Disk& disk, const kv::TableView& table,
                                            Slot slot) {
  CheckpointPtr& made = by_state_[{disk.Read(slot)->hash, DigestOf(table, slot)}];
  if (made != nullptr) {
    return made;
  }
  Follow(disk, slot);
  const auto block = [&disk](Slot wanted) -> Result<BlockPtr> {
    const BlockPtr kept = disk.ReadKept(wanted);
    return kept != nullptr ? Result<BlockPtr>(kept) : Status::NotFound("a needed block is pruned");
  };
  const auto levels = [this, &disk](std::size_t level, std::uint64_t first, std::size_t count) {
    if (disk.base() && !disk.base()->tiles.Has(level, first >> chain::kLevelBits)) {
      return std::vector<Hash>();
    }
    const auto begin = levels_.at(level).begin() + static_cast<std::ptrdiff_t>(first);
    return std::vector<Hash>(begin, begin + static_cast<std::ptrdiff_t>(count));
  };
  const Padded padded(&table, padding_);
  std::string bytes;
  const Result<checkpoint::IndexPtr> index =
      checkpoint::Write({slot, &padded, block, levels}, [&bytes](std::string_view more) {
        bytes += more;
        return Status::Ok();
      });
  if (!index.ok()) {
    return index.status();
  }
  Result<CheckpointPtr> file = ReadBack(bytes, padding_, disk);
  if (file.ok()) {
    made = made_[index.value()->digest()] = file.value();
  }
  return file;
}

CheckpointPtr CheckpointMaker::Find(const Hash& digest) const {
  const auto found = made_.find(digest);
  return found == made_.end() ? nullptr : found->second;
}

void CheckpointMaker::Follow(const Disk& disk, Slot slot) {
  const Slot shared = std::min<Slot>(followed_.size(), slot + 1);
  if (shared > 0 && followed_[shared - 1] != disk.Read(shared - 1)->hash) {  // another era
    tree_ = {};
    followed_.clear();
    levels_.clear();
  }
  while (followed_.size() <= slot) {
    followed_.push_back(disk.Read(followed_.size())->hash);
    const std::vector<Hash> entries = tree_.Append(followed_.back());
    levels_.resize(std::max(levels_.size(), entries.size()));
    for (std::size_t level = 0; level < entries.size(); ++level) {
      levels_[level].push_back(entries[level]);
    }
  }
}

}  // namespace cairn::sim
