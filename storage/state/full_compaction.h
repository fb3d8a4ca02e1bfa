#pragma once
// Manual compactions of a state's RocksDB files, which drop deleted and replaced values.

#include <atomic>
#include <cstdint>
#include <string>

#include "rocksdb/db.h"

namespace cairn::storage {

/// Returns the maximum bytes of tables that CompactAll writes before it deletes any. `base_level`
/// is the level into which RocksDB compacts level 0.
[[nodiscard]] std::uint64_t PeakCompactionBytes(const rocksdb::ColumnFamilyMetaData& files,
                                                std::size_t base_level);

/// Returns true if the disk has enough free space for CompactAll.
[[nodiscard]] bool HasSpaceToCompact(rocksdb::DB* db, bool rewrite_blobs);

/// Compacts all tables, and blocks until that ends or `stop` is set. If `rewrite_blobs` is set,
/// also copies the live large values to new blob files. If `to` is not empty, compacts only the
/// tables with keys from `from` to `to`. The caller must monitor the free space.
[[nodiscard]] rocksdb::Status CompactAll(rocksdb::DB* db, bool rewrite_blobs,
                                         std::atomic<bool>* stop, const std::string& from,
                                         const std::string& to);

/// Combines the newest level-0 tables if there are many and none is being compacted, as on a full
/// disk, because a scan opens them all. Requires: the memtable is empty, and no write is running.
void LimitLevelZero(rocksdb::DB* db);

}  // namespace cairn::storage
