#pragma once
// Stores large values apart from their records, because a RocksDB iterator loads every value that
// it passes. In a table of format 6 (core/kv/table_rows.h), a large record becomes three rows:
//
//   00 key   the value
//   01 key   empty: a marker that the value row exists
//   key      the separate form of the record (core/kv/record.h)
//
// The markers let the writer find the value rows that an overlay replaces without a lookup per key.
// Value rows sort first, so that no table block has a small row followed by a large value. Overlays
// hold whole records.

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "core/kv/record.h"
#include "rocksdb/db.h"
#include "storage/state/state_files.h"
#include "storage/state/state_overlay.h"

namespace cairn::storage {

/// Value rows and markers sort below this key.
inline constexpr std::string_view kFirstVisibleRow = "\2";
/// Records below these sizes stay out of the blob files, even after a merge extends their header.
inline constexpr std::size_t kMinLargeRecordBytes = kMinBlobBytes - sizeof(kv::EncodedRecordHead);
inline constexpr std::size_t kMinSeparateRecordBytes =
    kMinSeparateBlobBytes - sizeof(kv::EncodedRecordHead);

/// Sets `separates` to whether the table has format 6 once the overlay is written.
[[nodiscard]] rocksdb::Status UsesSeparateValues(rocksdb::DB* db, const Overlay& overlay,
                                                 bool* separates);

/// Receives a change of a row. No value means a deletion.
using RowSink = std::function<rocksdb::Status(
    std::string_view key, std::optional<std::string_view> value, bool is_merge)>;
/// Passes the overlay's row changes to `sink` in key order. The caller must write them atomically.
[[nodiscard]] rocksdb::Status EncodeOverlay(rocksdb::DB* db, const Overlay& overlay,
                                            const RowSink& sink);

/// Returns the XXH3 of the value.
[[nodiscard]] std::uint64_t ValueChecksum(std::string_view value);
/// Returns true if the row is the separate form of a record.
[[nodiscard]] bool IsSeparateRow(std::string_view key, std::string_view row);
/// Returns the size of any row, including its separate value.
[[nodiscard]] std::size_t WholeRowSize(std::string_view key, std::string_view row);
/// Reads the value of a separate row, and sets `record` to the whole record. `snapshot` may be
/// null. Returns a Corruption status if the value is missing or wrong.
[[nodiscard]] rocksdb::Status ReadWholeRecord(rocksdb::DB* db, const rocksdb::Snapshot* snapshot,
                                              std::string_view key, std::string_view row,
                                              std::string* record);

}  // namespace cairn::storage
