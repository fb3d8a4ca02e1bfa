#pragma once
// The writer of the state: a thread that writes a frozen overlay to a table file and adds the file
// to the database, while the node's loop continues.
//
//   1 write the sorted overlay to the table file `path`/overlay.sst           synced by RocksDB
//   2 ingest the file (hard link, directory synced, manifest synced)          all or nothing
//   3 Idle() is true; the loop drops the overlay
//
// A crash before the end of step 2 leaves the state as it was; the leftover file is not part of the
// database, and the next start removes it. A crash after step 2 leaves the whole overlay.
//
// An overlay of mostly large values goes another way to the same end: into the memory of RocksDB,
// without a log, and from there in one flush. Each large value is then written to a file of its own
// kind once, and merges do not copy it.

#include <cstdint>
#include <future>
#include <memory>
#include <mutex>
#include <string>

#include "base/system/worker.h"
#include "rocksdb/db.h"
#include "storage/state/state_overlay.h"
#include "storage/state/tallies.h"

namespace cairn::storage {

class StateWriter {
 public:
  /// `db` is not owned and must outlive this object. `path` is its directory.
  StateWriter(rocksdb::DB* db, std::string path);
  /// Waits for all jobs, including a write that has not begun.
  ~StateWriter() { worker_.Await(); }
  StateWriter(const StateWriter&) = delete;
  StateWriter& operator=(const StateWriter&) = delete;

  /// Requires: idle. `frozen` must not change any more. After an error, nothing is written.
  void Start(std::shared_ptr<const Overlay> frozen);
  /// Nothing is being written.
  [[nodiscard]] bool Idle() const;
  /// Waits until the last overlay is written, and returns the writer's first error up to then, if any.
  [[nodiscard]] rocksdb::Status Wait() const;
  /// Frees the overlay on the writer's thread, because that takes milliseconds, which the loop
  /// can't spare.
  void Discard(std::shared_ptr<const Overlay> garbage);
  /// Calls SetMerging (state_files.h) on the writer's thread, because it syncs an options file.
  void DeferMerges(bool defer);
  /// Returns tallies that include all written overlays. Reading them may open many files, so the writer's
  /// thread does it. Tallies from before a compaction stay true, and this call has them read again.
  [[nodiscard]] std::shared_ptr<const Tallies> tallies();

 private:
  void UpdateTallies();

  rocksdb::DB* db_;
  std::string path_;
  std::shared_future<rocksdb::Status> written_;  // Invalid before the first write.
  rocksdb::Status error_;                        // Only jobs use it.
  std::mutex mutex_;                             // For the next three.
  std::shared_ptr<const Tallies> tallies_;
  std::uint64_t tallied_version_ = 0;  // RocksDB's number for the files of `tallies_`.
  bool wants_tallies_ = false;
  system::Worker worker_;  // Declared last: it uses the other members.
};

/// The file to which an overlay is written before it is ingested. RocksDB does not take its name
/// for that of one of its own files.
[[nodiscard]] std::string IncomingFile(const std::string& path);
/// Removes the file that a crash left there. It can be a second name of a file that is part of the
/// database, and writing to it would destroy that file.
[[nodiscard]] rocksdb::Status RemoveIncoming(rocksdb::Env* env, const std::string& path);

}  // namespace cairn::storage
