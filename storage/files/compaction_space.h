#pragma once
// Postpones compactions that do not fit on the disk. RocksDB's SstFileManager compares the input
// size of a compaction, plus that of all running compactions, with a limit. It does not query the
// free space until the disk is full, so this file updates the limit before each compaction.
//
// RocksDB retries an automatic compaction every second; a manual one returns CompactionTooLarge.

#include <cstdint>
#include <memory>
#include <string>

#include "rocksdb/db.h"

namespace cairn::storage {

/// Returns how many bytes all compactions together may write to a disk with `free_bytes` free.
[[nodiscard]] std::uint64_t SpaceForCompactions(std::uint64_t free_bytes);

/// Wraps `env` and updates `options` so that the database at `path` obeys SpaceForCompactions. The
/// returned Env must outlive the database. Set `is_real_disk` unless `env` simulates its files; all
/// databases on the real disk share one limit.
[[nodiscard]] std::unique_ptr<rocksdb::Env> LimitCompactions(std::unique_ptr<rocksdb::Env> env,
                                                             const std::string& path,
                                                             bool is_real_disk,
                                                             rocksdb::DBOptions* options);

/// The credit for a caller that checks the free space itself.
inline constexpr std::uint64_t kUnlimitedCredit = std::uint64_t{1} << 60;
/// Calls CompactRange with the limit raised by `credit`, the input bytes that it will drop.
[[nodiscard]] rocksdb::Status CompactWithCredit(rocksdb::DB* db,
                                                const rocksdb::CompactRangeOptions& options,
                                                const rocksdb::Slice* from,
                                                const rocksdb::Slice* to, std::uint64_t credit);

}  // namespace cairn::storage
