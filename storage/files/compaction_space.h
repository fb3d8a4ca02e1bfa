#pragma once
// Postpones the compactions that do not fit on the disk. RocksDB's SstFileManager compares the input of a
// compaction, plus that of all running ones, with a limit. It never asks for the free space before the disk
// is full, so the limit is set here right before each compaction.
//
// RocksDB retries a postponed automatic compaction every second. A manual one returns CompactionTooLarge.

#include <cstdint>
#include <memory>
#include <string>

#include "rocksdb/db.h"

namespace cairn::storage {

/// Returns the bytes that all compactions together may write to a disk with so many free bytes.
[[nodiscard]] std::uint64_t SpaceForCompactions(std::uint64_t free_bytes);

/// Wraps `env`, and sets `options` so that the database at `path` keeps to that limit. The result must
/// outlive the database. `is_real_disk`: `env` simulates no files. All such databases share one limit.
[[nodiscard]] std::unique_ptr<rocksdb::Env> LimitCompactions(std::unique_ptr<rocksdb::Env> env,
                                                             const std::string& path,
                                                             bool is_real_disk,
                                                             rocksdb::DBOptions* options);

/// The credit of a caller that checks the free space itself.
inline constexpr std::uint64_t kUnlimitedCredit = std::uint64_t{1} << 60;
/// Calls CompactRange with a limit that is higher by `credit`: the bytes of input that it will drop.
[[nodiscard]] rocksdb::Status CompactWithCredit(rocksdb::DB* db,
                                                const rocksdb::CompactRangeOptions& options,
                                                const rocksdb::Slice* from,
                                                const rocksdb::Slice* to, std::uint64_t credit);

}  // namespace cairn::storage
