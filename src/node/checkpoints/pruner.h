#pragma once
// All that a running node does with checkpoints. The replica decides (replica/transfer/pruning.h), and these carry out:
//
//   Checkpointer  takes a checkpoint              BaseKeeper   serves and stores the parts of files
//   BaseMover     makes the agreed one the base   SpaceKeeper  gives back the space of the state
//   Erasure       erases pruned values from the files
//
// This class calls them in order, and reports on them.

#include <cstdint>
#include <string>
#include <vector>

#include "api/status_report.h"
#include "node/checkpoints/base_keeper.h"
#include "node/checkpoints/base_mover.h"
#include "node/checkpoints/checkpointer.h"
#include "node/checkpoints/erasure.h"
#include "node/checkpoints/held_files.h"
#include "node/checkpoints/space_keeper.h"
#include "node/health/disk_meter.h"
#include "node/observe/metrics.h"

namespace cairn::node {

class Pruner {
 public:
  /// Nothing is owned. The last two are those of BaseMover.
  Pruner(replica::Replica* replica, DurableState* durable, Metrics* metrics, std::string archive,
         BaseMover::Wait wait);

  /// Once a turn, right after Replica::Apply. Returns what is to be sent.
  [[nodiscard]] std::vector<replica::Outbound> Work(replica::Effects* effects);
  /// Once a tick, between two turns. `now` is monotonic. `index_shrinks`: Past::shrinks.
  /// `highest_base`: Past::HighestBase.
  void Look(Micros now, bool index_shrinks, Slot highest_base);

  /// Whether peers wait for parts.
  [[nodiscard]] bool HasWork() const { return keeper_.HasWork(); }
  /// Whether each turn erases some rows, so that the loop should turn often.
  [[nodiscard]] bool sweeps() const { return space_.sweeps(); }
  /// Whether the next ticks bring the end of a step.
  [[nodiscard]] bool AwaitsTicks() const {
    return checkpointer_.busy() || mover_.busy() || erasure_.busy();
  }
  /// The free bytes that the node keeps beside its reserve, so that it can still write a checkpoint when
  /// its disk counts as full. Under the policy "all" it keeps them only if its blocks take more than twice
  /// its live data.
  [[nodiscard]] std::uint64_t RoomToKeep() const;
  /// Adds sizes, notes, and what the driver waits for. Requires: the report has the replica's part.
  void Describe(api::StatusReport* report) const;

 private:
  void LookAtWait(Micros now);

  replica::Replica* replica_;
  const DurableState* durable_;
  Metrics* metrics_;
  HeldFiles files_;
  BaseKeeper keeper_;
  Checkpointer checkpointer_;
  Erasure erasure_;
  BaseMover mover_;
  SpaceKeeper space_;
  DiskMeter meter_;
  Slot waits_at_ = 0;       // the base that is below the agreed checkpoint,
  Micros waits_since_ = 0;  // and since when; 0: it is not
  bool has_said_wait_ = false;
};

}  // namespace cairn::node
