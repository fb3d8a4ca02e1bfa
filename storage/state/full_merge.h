#pragma once
// A compaction of all files of a state, which drops the values that were deleted or replaced.

#include <atomic>
#include <cstdint>
#include <string>

#include "rocksdb/db.h"

namespace cairn::storage {

/// Returns the most bytes of tables that MergeAll writes before it deletes any. `base_level` is the level
/// into which RocksDB compacts level 0.
[[nodiscard]] std::uint64_t LargestMergeBytes(const rocksdb::ColumnFamilyMetaData& files,
                                              std::size_t base_level);

/// Whether the disk has enough free space for MergeAll.
[[nodiscard]] bool HasRoomToMerge(rocksdb::DB* db, bool moves_large_values);

/// Compacts all tables, and blocks until that ends or `stop` is set. `moves_large_values`: it also copies the
/// live large values to new files. If `to` is not empty, it takes only the tables with keys from `from` to `to`.
/// The caller watches the free space.
[[nodiscard]] rocksdb::Status MergeAll(rocksdb::DB* db, bool moves_large_values,
                                       std::atomic<bool>* stop, const std::string& from,
                                       const std::string& to);

/// Merges the newest tables of level 0 into one if they are many and no compaction takes them, as on a full
/// disk. A scan opens all tables of that level. Requires: the memtable is empty, and no write is running.
void LimitLevelZero(rocksdb::DB* db);

}  // namespace cairn::storage
