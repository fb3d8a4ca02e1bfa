#pragma once
// Writes a frozen overlay to a table file and adds the file to the state's database, on a
// background thread, while the event loop continues.
//
//   1 write the sorted overlay to the table file `path`/overlay.sst           synced by RocksDB
//   2 ingest the file (hard link, directory synced, manifest synced)          all or nothing
//   3 IsIdle() becomes true; the event loop drops the overlay
//
// A crash before the end of step 2 leaves the state as it was; the leftover file is not part of the
// database, and the next start removes it. A crash after step 2 leaves the whole overlay.
//
// An overlay of mostly large values is written to the memtable instead, without a log, and flushed
// at once. The flush stores each large value in a blob file, so compactions don't copy it.

#include <cstdint>
#include <future>
#include <memory>
#include <mutex>
#include <string>

#include "base/system/worker.h"
#include "rocksdb/db.h"
#include "rocksdb/write_batch.h"
#include "storage/state/state_overlay.h"
#include "storage/state/tallies.h"

namespace cairn::storage {

class StateWriter {
 public:
  /// `db` is not owned and must outlive this object. `path` is its directory.
  StateWriter(rocksdb::DB* db, std::string path);
  /// Waits for all jobs, including a write that has not begun.
  ~StateWriter() { worker_.WaitIdle(); }
  StateWriter(const StateWriter&) = delete;
  StateWriter& operator=(const StateWriter&) = delete;

  /// Starts to write `frozen`, which must not change. Writes nothing after an earlier error.
  /// Requires: IsIdle().
  void Start(std::shared_ptr<const Overlay> frozen);
  /// Returns true if no overlay is being written.
  [[nodiscard]] bool IsIdle() const;
  /// Waits until the last overlay is written, and returns the writer's first error up to then.
  [[nodiscard]] rocksdb::Status Wait() const;
  /// Frees the overlay on the writer's thread, because freeing it takes milliseconds.
  void Discard(std::shared_ptr<const Overlay> garbage);
  /// Calls SetCompactionTrigger on the writer's thread, because that call syncs an options file.
  void DeferCompactions(bool defer);
  /// Returns tallies that include all written overlays. After a compaction they stay correct, and
  /// this call schedules a reload on the writer's thread, because a reload may open many files.
  [[nodiscard]] std::shared_ptr<const Tallies> tallies();

 private:
  void UpdateTallies();

  rocksdb::DB* db_;
  std::string path_;
  std::shared_future<rocksdb::Status> write_result_;  // Invalid before the first write.
  rocksdb::Status error_;                             // Only the worker uses it.
  rocksdb::WriteBatch batch_;                         // Only the worker uses it.
  std::mutex mutex_;                                  // Guards the next three members.
  std::shared_ptr<const Tallies> tallies_;
  std::uint64_t tallies_version_ = 0;  // RocksDB's superversion number for `tallies_`.
  bool is_reload_queued_ = false;
  system::Worker worker_;  // Declared last: it uses the other members.
};

/// Returns the path to which an overlay is written before it is ingested. RocksDB does not mistake
/// this name for one of its own files.
[[nodiscard]] std::string IncomingFilePath(const std::string& path);
/// Removes the incoming file that a crash has left. It may be a hard link to a live table file,
/// which a write to it would destroy.
[[nodiscard]] rocksdb::Status RemoveIncomingFile(rocksdb::Env* env, const std::string& path);

}  // namespace cairn::storage
