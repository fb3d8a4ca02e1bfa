#pragma once
// Sets up RocksDB's background threads, shared by all databases, and reports their errors.

#include <cstdint>
#include <string>

namespace rocksdb {
struct DBOptions;
}

namespace cairn::storage {

/// Sets the size of both the flush pool and the compaction pool. The threads start when the next
/// database is opened, so they inherit the signal mask of the thread that opens it.
void SetBackgroundPoolSize(int threads);

/// Starts the pools, and makes the database count and log its failed flushes and compactions.
void SetUpBackgroundWork(rocksdb::DBOptions* options);
/// Returns true if a flush or compaction has failed in the database with these options. RocksDB's
/// own error count also includes postponed compactions.
[[nodiscard]] bool HasBackgroundError(const rocksdb::DBOptions& options);
/// Sets the function that logs background errors, or null for none. It runs on the failing thread.
void SetBackgroundErrorLogger(void (*log)(const std::string& message));
[[nodiscard]] std::uint64_t BackgroundErrorCount();

}  // namespace cairn::storage
