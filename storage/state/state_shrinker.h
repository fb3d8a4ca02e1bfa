#pragma once
// Gives back the space of the rows that a state has erased or replaced. RocksDB does that only when further
// writes make it merge its files, and a node that has just pruned may get none.
//
//   1 write the overlays, which hold the erasures
//   2 on a thread: merge all tables
//   3 move the large values out of their files, if a quarter of these is garbage
//
// It is deferred while writes keep filling overlays, unless space is short: overwrites would soon replace
// what it copies.
//
// The loop makes this object and polls it. A step that lacks free space is left out or cancelled.

#include <atomic>
#include <cstdint>

#include "storage/state/state.h"
#include "system/clock.h"
#include "system/worker.h"

namespace cairn::storage {

class StateShrinker {
 public:
  /// The state must outlive this object. It does nothing if the files are hardly larger than `live_bytes`.
  StateShrinker(State* state, std::uint64_t live_bytes);
  /// Cancels the merge, and waits for the thread.
  ~StateShrinker() { cancel_ = stop_ = true; }
  StateShrinker(const StateShrinker&) = delete;
  StateShrinker& operator=(const StateShrinker&) = delete;

  /// True when it is done. The state reports a failed merge, as it does for those that RocksDB begins.
  [[nodiscard]] bool Poll(Micros now = system::MonotonicNow());
  /// Poll includes this check. Call it regularly while Poll is not called.
  void CancelIfDiskIsFull();
  /// Whether the last poll found the state too busy to begin.
  [[nodiscard]] bool is_deferred() const { return is_deferred_; }

 private:
  void Run();

  State* const state_;
  const std::uint64_t generation_;
  const std::uint64_t live_bytes_;
  bool is_deferred_ = false;
  Micros next_check_ = 0;  // While it is deferred.
  std::atomic<bool> stop_ = false;
  std::atomic<bool> cancel_ = false;  // Ends only the compaction.
  std::atomic<bool> is_done_ = false;
  system::Worker worker_;  // Declared last: it uses the other members.
};

}  // namespace cairn::storage
