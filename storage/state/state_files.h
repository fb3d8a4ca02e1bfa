#pragma once
// The database below the state: how it is opened, how its damage is told from other errors, and
// which errors its own threads meet.

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <string>

#include "base/common/status.h"
#include "rocksdb/db.h"
#include "rocksdb/listener.h"
#include "storage/files/refusals.h"

namespace cairn::storage {

/// Keeps the first error of RocksDB's own threads (compaction).
class BackgroundTrouble final : public rocksdb::EventListener {
 public:
  void OnBackgroundError(rocksdb::BackgroundErrorReason reason, rocksdb::Status* error) override;
  [[nodiscard]] bool any() const { return any_.load(std::memory_order_acquire); }
  [[nodiscard]] rocksdb::Status first() const;

 private:
  std::atomic<bool> any_ = false;
  mutable std::mutex mutex_;
  rocksdb::Status first_;
};

/// Bytes. Values of this size and above stand in files of their own, and the tables have their
/// places.
inline constexpr std::size_t kLargeValue = 4096;
/// Replaces kLargeValue in a state with separate values (separate_values.h), whose scans skip them.
inline constexpr std::size_t kLargeSeparateValue = 1024;

/// RocksDB options for a state that has no log.
[[nodiscard]] rocksdb::Options StateOptions(rocksdb::Env* env,
                                            const std::shared_ptr<BackgroundTrouble>& trouble);

/// RocksDB creates a log at every start, and deletes it when its content is in a table. The logs of
/// the state are always empty, so this function deletes them before the next start.
[[nodiscard]] rocksdb::Status RemoveEmptyLogs(rocksdb::Env* env, const std::string& path);

/// During a rebuild the state is rarely read, so its files are merged less. The remaining merges
/// follow when it serves again.
[[nodiscard]] rocksdb::Status SetMerging(rocksdb::DB* db, bool rebuilding);

/// Returns the free bytes on the disk of the database, or 0 after an error.
[[nodiscard]] std::uint64_t FreeSpaceAt(rocksdb::DB* db);

/// Bytes of the files of large values, of what nobody needs any more in them, and of the free space
/// on their disk.
struct LargeValueBytes {
  std::uint64_t all = 0;
  std::uint64_t garbage = 0;
  std::uint64_t free = 0;
};
[[nodiscard]] LargeValueBytes LargeValuesIn(rocksdb::DB* db);

/// The part of these files, the oldest ones, that merges should collect now: they move what is still
/// needed to new files, and delete the old ones afterwards. 0 if there is little garbage or no room.
[[nodiscard]] double PartToCollect(const LargeValueBytes& bytes);
/// Makes merges collect that part.
[[nodiscard]] rocksdb::Status SetCollecting(rocksdb::DB* db);

/// The error as a sentence for a person. Integrity if it is damage, otherwise Other. `what`:
/// "read", "write".
[[nodiscard]] Status StateFailure(const char* what, const std::string& path,
                                  const rocksdb::Status& status, const Refusals& refusals);

/// The part of State::VerifyFiles that covers the files of large values.
[[nodiscard]] rocksdb::Status VerifyLargeValues(
    rocksdb::DB* db, const std::function<bool(std::size_t bytes)>& goes_on);
/// Returns the bytes of table blocks, and of records below merges, that RocksDB has read on this thread.
[[nodiscard]] std::uint64_t LoadedByThisThread();

}  // namespace cairn::storage
