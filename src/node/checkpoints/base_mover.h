#pragma once
// P3: makes the agreed checkpoint the base, once the replica allows it, and frees the space below it.
//
//   1 on a thread: verify the file unless it was just written, and write the archive
//   2 wait until the state is durable beyond the file's slot, so that a start need not load the file
//     and for an index of versions that clients need (core/engine/index_keeper.h)
//   3 move the base: first for the readers, then by one commit of the ledger
//   4 delete the older files; the ledger gives back the space of its blocks by itself
//   5 erase the effects of those blocks, some rows in each turn, and wait for the ledger's space
//   6 shrink the state's files (storage/state/state_eraser.h), or rewrite them after `cairn prune` (erasure.h)
//
// A crash before the commit changes nothing. After it, the next start repeats steps 4 to 6.
// The index of versions frees its own space (core/engine/index_keeper.h).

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
    /// Runs a function that waits for the disk (Driver::WhileBeating).
    std::function<void(const std::function<void()>&)> wait;
    std::function<bool()> is_disk_full;
  };

  /// Nothing is owned.
  BaseMover(replica::StateTransfer* transfer, const DurableState* durable,
            storage::CheckpointStore* store, Options options);
  /// Stops step 1, and waits for its thread.
  ~BaseMover() { stop_ = true; }

  /// Erases some rows of step 5. Call it once a turn.
  void Work();
  // Call the next three once a tick, in this order, between two turns. `now` is monotonic.
  /// Advances steps 4 to 6, and the removal of tombstones. `index_shrinks`: IndexKeeper::IsReclaiming.
  void FreeSpace(Micros now, bool index_shrinks);
  /// Advances steps 1 to 3. `highest`: IndexKeeper::HighestBase.
  void Poll(Micros now, Slot highest);
  /// Returns how long the base has been below the agreed checkpoint, and logs why if that lasts.
  [[nodiscard]] Micros TrackWait(Micros now);

  /// Whether step 1 or an erasure is under way.
  [[nodiscard]] bool busy() const { return step_ == Step::kPreparing || erasure_.busy(); }
  /// Whether Work has rows to erase.
  [[nodiscard]] bool sweeps() const { return !sweep_.HasReached(durable_->base->slot()); }
  /// Adds what the move waits for, and the notes of the erasure.
  void Describe(api::StatusReport* report) const;

 private:
  enum class Step : std::uint8_t { kIdle, kPreparing, kPrepared };
  /// The result of step 1.
  struct Prepared {
    Status file = {};
    Status archive = {};
  };
  /// Like a backup, the index delays the move for a limited time, and not if the disk is full.
  [[nodiscard]] bool MayWaitForIndex(Micros now) const;
  void Prepare(Slot slot, Micros now);
  void OnPrepared(Micros now);
  void Move(const replica::Base& base, Micros now);
  void OnUnusableFile(const Status& why, Micros now);
  void TryLater(std::string waits_for, Micros now);
  /// What it waits for, in the words of api::ReplicaStatus::pruning_waits; empty: nothing.
  [[nodiscard]] std::string waits_for() const;

  replica::StateTransfer* transfer_;
  const DurableState* durable_;
  storage::CheckpointStore* store_;
  const Options options_;

  Slot slot_ = 0;  // of the file for which step 1 was begun
  Step step_ = Step::kIdle;
  Prepared prepared_;             // Belongs to preparer_ while that is busy.
  std::uint64_t generation_ = 0;  // of the state, for step 2
  Micros prepared_at_ = 0;
  bool waits_for_index_ = false;
  std::string trouble_;  // of the last attempt
  Micros pause_ = 0;     // after it
  Micros next_try_ = 0;
  Slot waits_at_ = 0;       // the base that is below the agreed checkpoint,
  Micros waits_since_ = 0;  // and since when; 0: it is not
  bool has_said_wait_ = false;

  Erasure erasure_;
  kv::EffectsSweep sweep_;
  Slot shrunk_ = 0;  // The base for which the last shrinker was made.
  Slot freed_;       // The last base whose space was logged as free.
  std::unique_ptr<storage::StateEraser> shrinker_;
  storage::StateEraser tombstones_{durable_->state.get(), storage::StateEraser::Tombstones{}};

  std::atomic<bool> stop_ = false;
  system::Worker preparer_;  // Declared last: it uses the other members.
};

}  // namespace cairn::node
