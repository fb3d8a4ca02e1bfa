#pragma once
// Takes a checkpoint of a running node. The loop makes this object right after it has applied the block,
// goes on with later blocks, and polls. No call but the destructor waits for the disk.
//
//   1 capture the state (frozen_state.h)
//   2 freeze the active overlay as soon as the state's writer is free
//   3 on a thread: write the file, sync it, read it back, rename it (checkpoints/new_checkpoint.h)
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
  using Taken = Result<std::shared_ptr<CheckpointFile>>;

  /// `directory`: the data directory. State, ledger and whatever `levels` reads must outlive this object;
  /// `levels` is called on both threads. Requires: the state has just applied the block at `slot`, which is
  /// durable in the ledger; the base does not reach that slot while this object works.
  CheckpointTaker(std::string directory, Slot slot, State* state, const Ledger* ledger,
                  chain::ReadLevel levels);
  /// Gives up an unfinished file, and waits for the thread.
  ~CheckpointTaker();
  CheckpointTaker(const CheckpointTaker&) = delete;
  CheckpointTaker& operator=(const CheckpointTaker&) = delete;

  /// Returns nothing while it works, or waits for the history to reach the slot. Then it returns the file,
  /// and the state is durable up to the slot; or an error, and there is no new file. Integrity: what the
  /// file is made from is damaged.
  [[nodiscard]] std::optional<Taken> Poll();
  /// Makes the thread give up an unfinished file, without waiting for it.
  void Cancel() { gives_up_ = true; }
  /// The bytes that were written and read back so far.
  [[nodiscard]] std::uint64_t bytes() const { return bytes_.load(std::memory_order_relaxed); }

 private:
  void Run();

  const std::string directory_;
  const Slot slot_;
  State* const state_;
  const Ledger* const ledger_;
  const chain::ReadLevel levels_;
  std::unique_ptr<FrozenState> frozen_;  // the thread's, once that runs
  const std::uint64_t generation_;
  std::atomic<std::uint64_t> bytes_ = 0;
  std::atomic<bool> gives_up_ = false;
  std::atomic<bool> is_done_ = false;
  std::optional<Taken> taken_;  // the thread's until is_done_
  system::Worker worker_;       // Declared last: it uses the other members.
};

}  // namespace cairn::storage
