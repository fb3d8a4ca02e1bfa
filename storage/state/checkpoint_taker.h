#pragma once
// Takes a checkpoint of a running node. The event loop creates this object right after it applies
// the block, continues with later blocks, and polls. Only the destructor waits for the disk.
//
//   1 capture the state (frozen_state.h)
//   2 freeze the active overlay as soon as the state's writer is free
//   3 on a thread: write, sync, read back and rename the file (checkpoints/checkpoint_builder.h)
//
// A crash before the rename leaves an unfinished file, which the next start deletes.

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "base/common/status.h"
#include "base/system/worker.h"
#include "core/chain/history_tree.h"
#include "storage/checkpoints/checkpoint_file.h"
#include "storage/ledger/ledger.h"
#include "storage/state/state.h"

namespace cairn::storage {

class CheckpointTaker {
 public:
  using FileResult = Result<std::shared_ptr<CheckpointFile>>;

  /// `directory` is the data directory. `state`, `ledger` and whatever `levels` reads must outlive
  /// this object. Both threads call `levels`. Requires: the state has just applied the block at
  /// `slot`, which is durable in the ledger; the base stays below `slot` until the work ends.
  CheckpointTaker(std::string directory, Slot slot, State* state, const Ledger* ledger,
                  chain::LevelReader levels);
  /// Cancels the work and waits for the thread.
  ~CheckpointTaker();
  CheckpointTaker(const CheckpointTaker&) = delete;
  CheckpointTaker& operator=(const CheckpointTaker&) = delete;

  /// Returns nothing while the work runs or the history has not reached the slot. Then returns the
  /// file, with the state durable up to the slot, or an error, with no new file. The error is
  /// kIntegrity if the source data is damaged.
  [[nodiscard]] std::optional<FileResult> Poll();
  /// Makes the thread abandon an unfinished file. Does not wait.
  void Cancel() { is_cancelled_ = true; }
  /// Returns the bytes written plus the bytes read back so far.
  [[nodiscard]] std::uint64_t bytes() const { return bytes_.load(std::memory_order_relaxed); }

 private:
  void Run();

  const std::string directory_;
  const Slot slot_;
  State* const state_;
  const Ledger* const ledger_;
  const chain::LevelReader levels_;
  std::unique_ptr<FrozenState> frozen_;  // Owned by the thread once it runs.
  const std::uint64_t generation_;
  std::atomic<std::uint64_t> bytes_ = 0;
  std::atomic<bool> is_cancelled_ = false;
  std::atomic<bool> is_done_ = false;
  std::optional<FileResult> result_;  // Owned by the thread until is_done_.
  system::Worker worker_;             // Declared last: it uses the other members.
};

}  // namespace cairn::storage
