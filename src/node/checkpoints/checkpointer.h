#pragma once
// P1: takes the checkpoints that the replica orders, and tells it what came of each.

#include <cstdint>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "node/checkpoints/held_files.h"
#include "node/durable_state.h"
#include "node/observe/metrics.h"
#include "replica/replica.h"
#include "storage/state/checkpoint_taker.h"

namespace cairn::node {

class Checkpointer {
 public:
  /// Nothing is owned.
  Checkpointer(replica::Replica* replica, const DurableState* durable, HeldFiles* files,
               Metrics* metrics)
      : replica_(replica), durable_(durable), files_(files), metrics_(metrics) {}

  /// Carries out `discard` and `take`. Call it before the state applies another block.
  void Work(const replica::Effects& effects);
  /// Once a tick. `now` is monotonic.
  void Look(Micros now);

  [[nodiscard]] bool busy() const { return taker_ != nullptr; }
  /// At least the bytes that the unfinished file has.
  [[nodiscard]] std::uint64_t bytes() const { return busy() ? taker_->bytes() : 0; }
  /// A sentence, if the last checkpoint has failed and the base has not passed it.
  [[nodiscard]] std::optional<std::string> failure() const;

 private:
  void GiveUp();
  void End(const storage::CheckpointTaker::Taken& taken, Micros now);

  replica::Replica* replica_;
  const DurableState* durable_;
  HeldFiles* files_;
  Metrics* metrics_;
  Slot slot_ = 0;  // of the last one that was begun
  Micros began_ = 0;
  Micros said_at_ = 0;
  std::optional<std::string> failure_;
  std::unique_ptr<storage::CheckpointTaker> taker_;
  std::vector<std::future<bool>> ending_;  // takers that were given up
};

}  // namespace cairn::node
