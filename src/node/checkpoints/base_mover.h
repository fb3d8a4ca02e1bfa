#pragma once
// Makes the agreed checkpoint the base once the replica allows it (rule P3), and frees the space of
// the pruned blocks. The steps are:
//
//   1. On a thread, verify the checkpoint file unless it was just written, and write the archive.
//   2. Wait until the state is durable beyond the file's slot, so that a start need not load the
//      file. Also wait for a version index that clients need (core/engine/index_manager.h).
//   3. Move the base: first for readers, then in one commit of the ledger.
//   4. Delete the older checkpoint files. The ledger reclaims the space of its blocks by itself.
//   5. Erase the effects of the pruned blocks, a few rows per turn, and wait for the ledger.
//   6. Shrink the state's files, or rewrite them after `cairn prune` (erasure.h).
//
// A crash before the commit changes nothing. After it, the next start repeats steps 4 to 6. The
// version index frees its own space.

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "api/status_report.h"
#include "base/system/worker.h"
#include "core/kv/effects_sweep.h"
#include "core/replica/transfer/state_transfer.h"
#include "node/checkpoints/erasure.h"
#include "node/durable_state.h"
#include "storage/state/state_eraser.h"

namespace cairn::node {

class BaseMover {
 public:
  struct Options {
    std::string archive;  ///< The folder for pruned blocks, or empty.
    /// Runs a function that blocks on the disk, while heartbeats continue (Driver::WhileBeating).
    std::function<void(const std::function<void()>&)> run_blocking;
    std::function<bool()> is_disk_full;
  };

  /// The pointers are not owned.
  BaseMover(replica::StateTransfer* transfer, const DurableState* durable,
            storage::CheckpointStore* store, Options options);
  /// Cancels step 1 and waits for its thread.
  ~BaseMover() { stop_ = true; }

  /// Erases a few rows of step 5. Call it once per turn.
  void SweepEffects();
  // Call the next three methods once per tick, in this order, between turns. `now` is monotonic.
  /// Advances steps 4 to 6, and removes tombstones. `is_index_shrinking` is
  /// IndexManager::IsReclaiming.
  void FreeSpace(Micros now, bool is_index_shrinking);
  /// Advances steps 1 to 3. `highest_base` is IndexManager::HighestBase.
  void Poll(Micros now, Slot highest_base);
  /// Returns how long the base has been below the agreed checkpoint, and logs why after 10 s.
  [[nodiscard]] Micros TrackWait(Micros now);

  /// Returns true during step 1 or an erasure.
  [[nodiscard]] bool busy() const { return step_ == Step::kPreparing || erasure_.busy(); }
  /// Returns true while SweepEffects has rows to erase.
  [[nodiscard]] bool is_sweeping() const { return !sweep_.HasReached(durable_->base->slot()); }
  /// Adds what the move is waiting for, and the erasure's notes.
  void AddToReport(api::StatusReport* report) const;

 private:
  enum class Step : std::uint8_t { kIdle, kPreparing, kPrepared };
  /// The result of step 1.
  struct PrepareResult {
    Status file = {};
    Status archive = {};
  };
  /// Like a backup, the index delays the move only for a limited time, and never on a full disk.
  [[nodiscard]] bool MayWaitForIndex(Micros now) const;
  void Prepare(Slot slot, Micros now);
  void OnPrepared(Micros now);
  void Move(const replica::Base& base, Micros now);
  void OnUnusableFile(const Status& why, Micros now);
  void RetryLater(std::string wait_reason, Micros now);
  /// Returns the text for api::ReplicaStatus::pruning_waits, or "" if the move is not waiting.
  [[nodiscard]] std::string wait_reason() const;

  replica::StateTransfer* transfer_;
  const DurableState* durable_;
  storage::CheckpointStore* store_;
  const Options options_;

  Slot slot_ = 0;  // The checkpoint for which step 1 was last started.
  Step step_ = Step::kIdle;
  PrepareResult prepare_result_;  // Owned by preparer_ while it is busy.
  std::uint64_t generation_ = 0;  // The state's generation that step 2 waits for.
  Micros prepared_at_ = 0;
  bool is_waiting_for_index_ = false;
  std::string failure_;  // Why the last attempt failed.
  Micros backoff_ = 0;
  Micros retry_at_ = 0;
  Slot waiting_base_ = 0;     // The base that is below the agreed checkpoint.
  Micros waiting_since_ = 0;  // 0 if the base is not waiting.
  bool logged_wait_ = false;

  Erasure erasure_;
  kv::EffectsSweep sweep_;
  Slot shrunk_base_ = 0;  // The base for which the last shrinker was started.
  Slot freed_base_;       // The last base whose space was logged as free.
  std::unique_ptr<storage::StateEraser> shrinker_;
  storage::StateEraser tombstones_{durable_->state.get(), storage::StateEraser::Tombstones{}};

  std::atomic<bool> stop_ = false;
  system::Worker preparer_;  // Declared last, because its thread uses the other members.
};

}  // namespace cairn::node
