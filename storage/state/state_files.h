#pragma once
// Helpers for the RocksDB database behind the state: its options, the garbage collection of its
// blob files, and the classification of its errors.

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <string>

#include "base/common/status.h"
#include "rocksdb/db.h"
#include "rocksdb/listener.h"
#include "storage/files/io_errors.h"

namespace cairn::storage {

/// Records the first error of RocksDB's background threads (compaction). Thread-safe.
class StateErrorListener final : public rocksdb::EventListener {
 public:
  void OnBackgroundError(rocksdb::BackgroundErrorReason reason, rocksdb::Status* error) override;
  [[nodiscard]] bool has_error() const { return has_error_.load(std::memory_order_acquire); }
  [[nodiscard]] rocksdb::Status first_error() const;

 private:
  std::atomic<bool> has_error_ = false;
  mutable std::mutex mutex_;
  rocksdb::Status first_error_;
};

/// Values of at least this size are stored in blob files; the tables hold only references to them.
inline constexpr std::size_t kMinBlobBytes = 4096;
/// Replaces kMinBlobBytes in a state with separate values (separate_values.h), which scans skip.
inline constexpr std::size_t kMinSeparateBlobBytes = 1024;

/// Returns the RocksDB options for a state, which has no write-ahead log.
[[nodiscard]] rocksdb::Options StateOptions(rocksdb::Env* env,
                                            const std::shared_ptr<StateErrorListener>& listener);

/// Deletes the empty write-ahead logs; call it before opening the database. RocksDB creates a log
/// at every start, and deletes it only once its content is in a table. A state's logs stay empty.
[[nodiscard]] rocksdb::Status RemoveEmptyLogs(rocksdb::Env* env, const std::string& path);

/// Makes compactions rarer during a rebuild, when the state is seldom read. The postponed
/// compactions run after `rebuilding` is reset.
[[nodiscard]] rocksdb::Status SetCompactionTrigger(rocksdb::DB* db, bool rebuilding);

/// Returns the free bytes on the disk of the database, or 0 after an error.
[[nodiscard]] std::uint64_t FreeSpaceAt(rocksdb::DB* db);

/// In bytes: the blob files, the garbage in them, and the free space on their disk.
struct BlobUsage {
  std::uint64_t total = 0;
  std::uint64_t garbage = 0;
  std::uint64_t free = 0;
};
[[nodiscard]] BlobUsage GetBlobUsage(rocksdb::DB* db);

/// Returns the fraction of the blob files, oldest first, that compactions should rewrite without
/// their garbage. Returns 0 if there is little garbage or no free space.
[[nodiscard]] double BlobGcCutoff(const BlobUsage& bytes);
/// Configures RocksDB's blob garbage collection with the current BlobGcCutoff.
[[nodiscard]] rocksdb::Status UpdateBlobGc(rocksdb::DB* db);

/// Converts a RocksDB error to a message for the operator, with kIntegrity for damage and kOther
/// otherwise. `what` is the failed action, such as "read" or "write".
[[nodiscard]] Status StateFailure(const char* what, const std::string& path,
                                  const rocksdb::Status& status, const IoErrors& io_errors);

/// Verifies the blob files for State::VerifyFiles, which describes the callback.
[[nodiscard]] rocksdb::Status VerifyBlobFiles(
    rocksdb::DB* db, const std::function<bool(std::size_t bytes)>& on_progress);
/// Returns the bytes that RocksDB has read on this thread: table blocks, and records under merges.
[[nodiscard]] std::uint64_t BytesLoadedByThisThread();

}  // namespace cairn::storage
