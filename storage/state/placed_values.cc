#include "storage/state/placed_values.h"

#include <xxhash.h>

#include <algorithm>

#include "common/coding.h"
#include "common/limits.h"
#include "kv/record.h"
#include "kv/store.h"
#include "storage/state/state_files.h"

namespace cairn::storage {
namespace {

/// A larger value is read from the page cache faster than it is copied into and out of another one.
constexpr std::size_t kLargestCached = std::size_t{32} << 10;

struct PlacedRecord {
  explicit PlacedRecord(std::string_view record) {
    std::string_view place;
    head = kv::DecodeRecord(record, &place);
    Reader r(place);
    length = std::min<std::uint32_t>(r.U32(), kMaxEncodedBlockBytes);
    offset = r.U32();
    checksum = r.U64();
  }

  kv::RecordHead head;
  std::uint32_t offset = 0;
  std::uint32_t length = 0;
  std::uint64_t checksum = 0;

  [[nodiscard]] bool Fits(std::string_view value) const {
    return value.size() == length && XXH3_64bits(value.data(), value.size()) == checksum;
  }
};

std::string PlaceAt(std::size_t offset, std::string_view value) {
  Writer w;
  w.U32(static_cast<std::uint32_t>(value.size()));
  w.U32(static_cast<std::uint32_t>(offset)).U64(XXH3_64bits(value.data(), value.size()));
  return w.Take();
}

Result<std::string> RecordFromBase(const CheckpointFile& file, std::string_view key,
                                   const PlacedRecord& place) {
  bool fits = false;
  const Result<checkpoint::FoundRow> row = file.reader().Find(
      key, [&](const checkpoint::Row& found) { return fits = place.Fits(found.value); });
  if (!row.ok() && row.status().code() != Code::kNotFound) {
    return row.status();
  }
  if (!row.ok() || (!fits && !place.Fits(row->value))) {
    return Status::Integrity("a value that the state names is not in " + file.path());
  }
  return std::string(kv::HeadBytes(place.head).view()).append(row->value);
}

}  // namespace

void PlacedValues::BeginBlock(const Block& block) {
  const bool is_durable = ledger_ != nullptr && ledger_->HasInAFile(block);
  finder_ = kv::ValueFinder(is_durable ? block.encoded : std::string_view());
}

std::optional<std::string> PlacedValues::Place(std::string_view value) {
  const std::optional<std::size_t> offset =
      value.size() < kLargeValue ? std::nullopt : finder_.Find(value);
  return offset ? std::optional(PlaceAt(*offset, value)) : std::nullopt;
}

std::optional<std::string> PlacedValues::PlaceInBase(std::string_view value) {
  return value.size() < kLargeValue ? std::nullopt : std::optional(PlaceAt(0, value));
}

bool PlacedValues::IsPlaced(std::string_view key, std::string_view record) const {
  return ledger_ != nullptr && key.starts_with(kv::kEntryPrefix) && kv::IsPlaced(record);
}

Slot PlacedValues::SlotOf(std::string_view record) { return PlacedRecord(record).head.slot; }

std::shared_ptr<CheckpointFile> PlacedValues::FileOf(std::string_view record) const {
  return base_ != nullptr && base_->slot() > 0 && SlotOf(record) <= base_->slot() ? base_->get()
                                                                                  : nullptr;
}

Result<std::string> PlacedValues::Load(std::string_view key, std::string_view record) const {
  PlacedRecord place(record);
  place.head.placed = false;
  if (const std::shared_ptr<CheckpointFile> file = FileOf(record)) {
    return RecordFromBase(*file, key, place);
  }
  std::string whole(kv::HeadBytes(place.head).view());
  whole.resize(whole.size() + place.length);
  const std::span<char> value = std::span(whole).last(place.length);
  if (Status read = ledger_->ReadPart(place.head.slot, place.offset, value); !read.ok()) {
    // Another thread may just have moved the base.
    return FileOf(record) != nullptr ? Load(key, record) : read;
  }
  if (!place.Fits({value.data(), value.size()})) {
    return Status::Integrity("a value in the block of slot " + std::to_string(place.head.slot) +
                             " does not have the checksum that the state names");
  }
  return whole;
}

Result<std::string> PlacedValues::LoadCached(std::string_view key, std::string_view record) {
  if (const Overlay::Entry* const known = cache_.Find(record)) {
    return std::string(*known->value());
  }
  Result<std::string> whole = Load(key, record);
  if (whole.ok() && whole->size() <= kLargestCached) {
    if (cache_.held_bytes() + whole->size() > cache_bytes_) {
      cache_ = Overlay();
    }
    cache_.Put(record, whole.value());
    cache_.Settle();
  }
  return whole;
}

}  // namespace cairn::storage
