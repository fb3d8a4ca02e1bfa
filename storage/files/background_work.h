#pragma once
// RocksDB's background threads, which all databases of a process share, and their errors.

#include <cstdint>
#include <string>

namespace rocksdb {
struct DBOptions;
}

namespace cairn::storage {

/// Sets the size of both pools, for flushes and for compactions. The threads start with the next
/// database, so they inherit the signal mask of the thread that opens it.
void SetBackgroundPoolSize(int threads);

/// Starts those threads, and makes the database count and log its failed flushes and compactions.
void SetUpBackgroundWork(rocksdb::DBOptions* options);
/// Whether the database with these options had such an error. RocksDB's own count includes postponed compactions.
[[nodiscard]] bool HasBackgroundError(const rocksdb::DBOptions& options);
/// Sets the function that logs each such error, on the thread that met it. Null: none.
void SetBackgroundErrorLog(void (*log)(const std::string& message));
[[nodiscard]] std::uint64_t BackgroundErrorCount();

}  // namespace cairn::storage
