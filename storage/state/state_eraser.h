#pragma once
// Removes all deleted and replaced values from the files of a state. Unlike state_shrinker.h, it does so
// however few they are, and skips no step.
//
//   1 write the overlays, which hold the deletions
//   2 wait for older snapshots, for which RocksDB would keep the values
//   3 on a thread: compact all tables
//   4 on a thread: move the large values out of their files, if any of these has garbage
//   5 on a thread: have RocksDB delete the old files, which a reader can delay
//
// An empty file `erased-SLOT` in the state's folder then records the base, so that a start does not repeat
// the work. The file is not synced: if it is lost, the node erases again.

#include <atomic>
#include <cstdint>
#include <future>
#include <string>

#include "common/types.h"
#include "storage/files/unused_files.h"
#include "storage/state/state.h"
#include "system/worker.h"

namespace cairn::storage {

class StateEraser {
 public:
  /// The state must outlive this object. `base` is the slot that the last step records.
  StateEraser(State* state, Slot base);
  /// Cancels the compaction, and waits for the thread.
  ~StateEraser() { cancel_ = stop_ = true; }
  StateEraser(const StateEraser&) = delete;
  StateEraser& operator=(const StateEraser&) = delete;

  /// The base of the last complete erasure, or 0.
  [[nodiscard]] static Slot LastErased(const State& state);

  /// Continues without waiting. Returns true when the erasure is complete.
  [[nodiscard]] bool Poll();
  [[nodiscard]] Slot base() const { return base_; }
  /// Why the erasure can't continue now; empty if it can. Poll retries a step that lacks free space.
  [[nodiscard]] const std::string& obstacle() const { return obstacle_; }
  /// Names the files that may still contain such values: the first one, and the number of the others.
  [[nodiscard]] std::string Files() const;

 private:
  enum class Step : std::uint8_t {
    kWrite,
    kSnapshots,
    kTables,
    kLargeValues,
    kOldFiles,
    kDone,
    kFailed
  };

  /// Returns true if the current step has ended.
  bool RunStep();
  /// Starts or polls a compaction of all tables, and returns true when it has succeeded.
  bool Compact(bool moves_large_values);
  /// Starts or polls step 5, and returns true when it has ended.
  bool DeleteOldFiles();
  void Record() const;

  State* const state_;
  const Slot base_;
  const std::uint64_t generation_;
  Step step_ = Step::kWrite;
  std::uint64_t sequence_ = 0;  // RocksDB's, after step 1.
  FileNames old_files_;         // The files that the current step is to remove.
  std::string obstacle_;
  std::atomic<bool> stop_ = false;
  std::atomic<bool> cancel_ = false;  // Ends only the compaction.
  // Declared last, so that their threads end first.
  std::future<std::string> compaction_;  // Yields the error.
  system::Worker deleter_;
};

}  // namespace cairn::storage
