#pragma once
// Frees the disk space of pruned blocks on a background thread. The base is durable before a round
// begins, and nothing reads below the base. So a crash at any step leaves only garbage, and every
// startup runs another round. A round has three steps:
//
//   1 drop the tables that hold only pruned blocks          needs no free space
//   2 compact the tables that still hold pruned blocks      rewrites those at both ends
//   3 delete the replaced tables                            waits for their readers
//
// Step 2 uses a compaction filter. A range tombstone would be an unsynced record in the log
// (log_scan.h), and its table would overlap all others (schema.h).

#include <atomic>
#include <functional>
#include <memory>

#include "base/common/status.h"
#include "base/common/types.h"
#include "base/system/worker.h"
#include "rocksdb/db.h"

namespace cairn::storage {

/// Genesis and the base's own block are never pruned.
[[nodiscard]] inline bool IsPruned(Slot slot, Slot base) { return slot > 0 && slot < base; }

class Reclaimer {
 public:
  /// Converts the result of a round to a Status. Called on the reclaimer's thread.
  using ResultHandler = std::function<Status(const rocksdb::Status&)>;

  /// Returns the compaction filter for step 2. `base` must never be ahead of the durable base.
  [[nodiscard]] static std::shared_ptr<rocksdb::CompactionFilterFactory> NewFilterFactory(
      std::shared_ptr<const std::atomic<Slot>> base);

  /// `db` is not owned, and must outlive this object.
  Reclaimer(rocksdb::DB* db, ResultHandler result_handler);
  /// Cancels the round in progress and waits for the thread.
  ~Reclaimer() { stop_ = true; }
  Reclaimer(const Reclaimer&) = delete;
  Reclaimer& operator=(const Reclaimer&) = delete;

  /// Schedules a round for the blocks below `base`, replacing any round that has not begun.
  void Schedule(Slot base);
  /// Waits until no round is left, and returns the result of the last one.
  Status Await();
  [[nodiscard]] bool IsBusy() { return worker_.IsBusy(); }

 private:
  void RunRound();
  rocksdb::Status DropTables(Slot base);
  rocksdb::Status Compact(Slot base);

  rocksdb::DB* db_;
  ResultHandler result_handler_;
  std::atomic<bool> stop_ = false;
  std::atomic<Slot> pending_base_ = 0;  // The base of the next round, or 0.
  Status result_;                       // Owned by the worker while it is busy.
  system::Worker worker_;               // Declared last: it uses the other members.
};

}  // namespace cairn::storage
