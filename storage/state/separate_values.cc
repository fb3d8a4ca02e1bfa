#include "storage/state/separate_values.h"

#include <xxhash.h>

#include <memory>
#include <vector>

#include "core/kv/store.h"
#include "core/kv/table_rows.h"

namespace cairn::storage {
namespace {

std::string ValueRowKey(std::string_view key) { return '\0' + std::string(key); }
std::string MarkerRowKey(std::string_view key) { return '\1' + std::string(key); }

std::string EncodeValueReference(std::string_view value) {
  return Writer().U32(static_cast<std::uint32_t>(value.size())).U64(ValueChecksum(value)).Take();
}

/// A change of a value row. No value means a deletion.
struct ValueChange {
  const Overlay::Entry* entry;
  std::optional<std::string_view> value;
};

/// Finds the sorted entries that have a large value or replace one.
rocksdb::Status FindValueChanges(rocksdb::DB* db, const std::vector<const Overlay::Entry*>& entries,
                                 std::vector<ValueChange>* changes) {
  const rocksdb::Slice end = kFirstVisibleRow;
  rocksdb::ReadOptions options;
  options.iterate_upper_bound = &end;
  const std::unique_ptr<rocksdb::Iterator> markers(db->NewIterator(options));
  std::string_view marked;  // The next key that has a marker, or empty.
  bool has_more = true;
  for (const Overlay::Entry* const entry : entries) {
    if (!entry->key().starts_with(kv::kEntryPrefix)) {
      continue;
    }
    if (std::string_view value = entry->value().value_or("");
        value.size() >= kMinSeparateRecordBytes) {
      kv::DecodeRecord(value, &value);
      changes->push_back({entry, value});
      continue;
    }
    if (has_more && marked < entry->key()) {
      markers->Seek(MarkerRowKey(entry->key()));
      has_more = markers->Valid();
      marked = has_more ? markers->key().ToStringView().substr(1) : std::string_view();
    }
    if (marked == entry->key()) {
      changes->push_back({entry, std::nullopt});
    }
  }
  return markers->status();
}

}  // namespace

rocksdb::Status UsesSeparateValues(rocksdb::DB* db, const Overlay& overlay, bool* separates) {
  std::string position;
  rocksdb::Status status;
  if (const Overlay::Entry* const newest = overlay.Find(kv::kPositionRow)) {
    position = newest->value().value_or("");
  } else if (status = db->Get({}, kv::kPositionRow, &position); status.IsNotFound()) {
    status = rocksdb::Status::OK();
  }
  *separates = position.starts_with(kv::kTableVersionWithSeparateValues);
  return status;
}

rocksdb::Status EncodeOverlay(rocksdb::DB* db, const Overlay& overlay, const RowSink& sink) {
  bool separates = false;
  rocksdb::Status status = UsesSeparateValues(db, overlay, &separates);
  const std::vector<const Overlay::Entry*> entries = overlay.Sorted();
  std::vector<ValueChange> changes;
  if (status.ok() && separates) {
    status = FindValueChanges(db, entries, &changes);
  }
  const auto emit = [&](std::string_view key, std::optional<std::string_view> value,
                        bool is_merge) {
    status = status.ok() ? sink(key, value, is_merge) : status;
  };
  for (const auto& [entry, value] : changes) {
    emit(ValueRowKey(entry->key()), value, false);
  }
  for (const auto& [entry, value] : changes) {
    emit(MarkerRowKey(entry->key()), value ? std::string_view() : value, false);
  }
  auto change = changes.begin();
  std::string separate;
  for (const Overlay::Entry* const entry : entries) {
    std::optional<std::string_view> row = entry->value();
    const bool is_changed = change != changes.end() && change->entry == entry;
    if (is_changed && (change++)->value) {
      std::string_view value;
      kv::RecordHead head = kv::DecodeRecord(*row, &value);
      head.separate = true;
      kv::EncodeRecord(head, EncodeValueReference(value), &separate);
      row = separate;
    }
    emit(entry->key(), row, entry->is_merge());
  }
  return status;
}

std::uint64_t ValueChecksum(std::string_view value) {
  return XXH3_64bits(value.data(), value.size());
}

bool IsSeparateRow(std::string_view key, std::string_view row) {
  return key.starts_with(kv::kEntryPrefix) && kv::IsSeparate(row);
}

std::size_t WholeRowSize(std::string_view key, std::string_view row) {
  return key.starts_with(kv::kEntryPrefix) ? kv::RecordSize(row) : row.size();
}

rocksdb::Status ReadWholeRecord(rocksdb::DB* db, const rocksdb::Snapshot* snapshot,
                                std::string_view key, std::string_view row, std::string* record) {
  std::string_view reference;
  kv::RecordHead head = kv::DecodeRecord(row, &reference);
  rocksdb::ReadOptions options;
  options.snapshot = snapshot;
  rocksdb::PinnableSlice value;
  rocksdb::Status status = db->Get(options, db->DefaultColumnFamily(), ValueRowKey(key), &value);
  if (status.IsNotFound() ||
      (status.ok() && EncodeValueReference(value.ToStringView()) != reference)) {
    return rocksdb::Status::Corruption("a value of revision " + std::to_string(head.revision) +
                                       " is missing or wrong");
  }
  head.separate = false;
  kv::EncodeRecord(head, value.ToStringView(), record);
  return status;
}

}  // namespace cairn::storage
