#pragma once
// Runs all manual compactions of a state. RocksDB drops deleted and replaced rows only when more
// writes make it compact, and a node may get none. The event loop polls this object and never waits
// for it. The constructor selects one of three goals: erase, shrink, or remove tombstones.
//
// An erasure removes all deleted and replaced values from the files, however few they are:
//
//   1 write the overlays, which hold the deletions
//   2 wait for older snapshots, for which RocksDB would keep the values
//   3 on a thread: compact all tables
//   4 on a thread: rewrite the blob files, if any of them has garbage
//   5 on a thread: have RocksDB delete the old files, which a reader can delay
//   6 on a thread: sync the node's folders, so that no power loss brings a deleted file back
//
// An empty file `erased-SLOT` in the state's folder then records the base, so that a start does not
// repeat the work. The file is not synced: if it is lost, the node erases again.
//
// A shrink only frees space. It runs steps 1 and 3, and step 4 if over a quarter of the blob bytes
// is garbage. Tombstone removal runs steps 1 to 3 on the range in which scans skipped many. Both
// give up if space is short. The state reports their errors, as for automatic compactions.

#include <atomic>
#include <cstdint>
#include <future>
#include <string>

#include "base/common/types.h"
#include "base/system/clock.h"
#include "base/system/worker.h"
#include "storage/files/unused_files.h"
#include "storage/state/state.h"

namespace cairn::storage {

class StateEraser {
 public:
  /// Erases, and then records `base`. With all constructors, `state` must outlive this object.
  StateEraser(State* state, Slot base);
  struct Shrink {
    std::uint64_t live_bytes = 0;  ///< The shrink is skipped if the files are hardly larger.
  };
  /// Shrinks once writes no longer fill overlays, or space is short. It waits because overwrites
  /// would replace what it copies.
  StateEraser(State* state, Shrink shrink);
  struct Tombstones {};
  /// Removes tombstones whenever needed, but compacts for at most a twentieth of the time.
  StateEraser(State* state, Tombstones /*goal*/) : state_(state), goal_(Goal::kTombstones) {}
  /// Cancels the compaction, and waits for the thread.
  ~StateEraser() { cancel_ = stop_ = true; }
  StateEraser(const StateEraser&) = delete;
  StateEraser& operator=(const StateEraser&) = delete;

  /// Returns the base of the last complete erasure, or 0.
  [[nodiscard]] static Slot LastErasedBase(const State& state);

  /// Advances the work without blocking. Returns true when it is complete.
  bool Poll(Micros now = system::MonotonicNow());
  /// Poll includes this check, so call it regularly only while you don't call Poll.
  void CancelIfDiskIsFull();
  /// Returns true if Poll has postponed the start of the work.
  [[nodiscard]] bool is_deferred() const { return step_ == Step::kWaiting && next_check_ != 0; }
  [[nodiscard]] Slot base() const { return base_; }
  /// Returns why the erasure is blocked, or an empty string. Poll retries a step that lacks space.
  [[nodiscard]] const std::string& obstacle() const { return obstacle_; }
  /// Returns the first file that may still hold erased values, and the number of other such files.
  [[nodiscard]] std::string DescribeRemainingFiles() const;

 private:
  enum class Goal : std::uint8_t { kErase, kShrink, kTombstones };
  enum class Step : std::uint8_t {
    kWaiting,
    kWrite,
    kSnapshots,
    kTables,
    kLargeValues,
    kOldFiles,
    kFolders,
    kDone,
    kFailed
  };

  /// Returns true if the current step has ended.
  bool RunStep(Micros now);
  bool IsDue(Micros now);
  /// Starts or polls a compaction, and returns true when it has succeeded.
  bool Compact(bool rewrite_blobs);
  /// Starts or polls step 5, and returns true when it has ended.
  bool DeleteOldFiles();
  /// Starts or polls step 6, and returns true when it has succeeded.
  bool SyncFolders();
  void WriteMarker() const;

  State* const state_;
  const Goal goal_ = Goal::kErase;
  const Slot base_ = 0;
  const std::uint64_t live_bytes_ = 0;
  std::uint64_t generation_ = 0;
  Step step_ = Step::kWaiting;
  Micros next_check_ = 0;  // When IsDue checks again.
  Micros compaction_started_at_ = 0;
  std::uint64_t sequence_ = 0;  // RocksDB's sequence number after step 1.
  FileNames old_files_;         // The files that the current step is to remove.
  std::string obstacle_;
  std::atomic<bool> stop_ = false;
  std::atomic<bool> cancel_ = false;  // Ends only the compaction.
  // Declared last, so that their threads end first.
  std::future<std::string> compaction_;  // Yields the error message, or an empty string.
  std::future<Status> sync_;
  system::Worker deleter_;
};

}  // namespace cairn::storage
