#pragma once
// P3: makes the agreed checkpoint the base, once the replica allows it.
//
//   1 on a thread: verify the file unless it was just written, and write the archive
//   2 wait until the state is durable beyond the file's slot, so that a start need not load the file
//     and for an index of versions that clients need (service/past.h)
//   3 move the base: first for the readers, then by one commit of the ledger
//   4 delete the older files; the ledger gives back the space of its blocks by itself
//
// A crash before the commit changes nothing. After it, the next start repeats step 4.

#include <atomic>
#include <cstdint>
#include <functional>
#include <future>
#include <optional>
#include <string>
#include <utility>

#include "node/checkpoints/held_files.h"
#include "node/durable_state.h"
#include "replica/replica.h"

namespace cairn::node {

class BaseMover {
 public:
  /// Runs a function that waits for the disk (Driver::WhileBeating).
  using Wait = std::function<void(const std::function<void()>&)>;

  /// Nothing is owned. `archive`: the folder for pruned blocks; empty: there is none.
  BaseMover(replica::Replica* replica, const DurableState* durable, HeldFiles* files,
            std::string archive, Wait wait)
      : replica_(replica),
        durable_(durable),
        files_(files),
        archive_(std::move(archive)),
        wait_(std::move(wait)) {}
  /// Stops step 1, and waits for its thread.
  ~BaseMover() { stop_ = true; }
  BaseMover(const BaseMover&) = delete;
  BaseMover& operator=(const BaseMover&) = delete;

  /// Once a tick, between two turns. `now` is monotonic. `highest`: Past::HighestBase.
  void Look(Micros now, Slot highest);

  [[nodiscard]] bool busy() const { return preparing_.valid(); }
  [[nodiscard]] bool waits_for_index() const { return waits_for_index_; }
  /// What it waits for, in the words of api::ReplicaStatus::pruning_waits; empty: nothing.
  [[nodiscard]] std::string waits_for() const;

 private:
  /// The result of step 1.
  struct Prepared {
    Status file = {};
    Status archive = {};
  };
  /// Like a backup, the index delays the move for a limited time, and not if the disk is full.
  [[nodiscard]] bool MayWaitForIndex(Micros now) const;
  void Prepare(Slot slot, Micros now);
  void OnPrepared(const Prepared& prepared, Micros now);
  void Move(const replica::Base& base, Micros now);
  void OnUnusableFile(const Status& why, Micros now);
  void TryLater(std::string waits_for, Micros now);

  replica::Replica* replica_;
  const DurableState* durable_;
  HeldFiles* files_;
  const std::string archive_;
  const Wait wait_;
  Slot slot_ = 0;                 // of the file for which step 1 was begun
  bool is_prepared_ = false;      // and has succeeded
  std::uint64_t generation_ = 0;  // of the state, for step 2
  Micros prepared_at_ = 0;
  bool waits_for_index_ = false;
  std::string trouble_;  // of the last attempt
  Micros pause_ = 0;     // after it
  Micros next_try_ = 0;
  std::atomic<bool> stop_ = false;
  std::future<Prepared> preparing_;  // Declared last, so that its thread ends first.
};

}  // namespace cairn::node
