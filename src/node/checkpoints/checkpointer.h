#pragma once
// Does a running node's work on checkpoints, as the replica decides (core/replica/transfer/pruning.h, install.h).
// It takes checkpoints (P1), serves their parts to peers, passes fetched parts to the store, has damaged
// parts of the base fetched again, and reports on all that. BaseMover moves the base and frees the space.

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "api/status_report.h"
#include "net/wire/warn_limiter.h"
#include "node/checkpoints/base_mover.h"
#include "node/health/disk_meter.h"
#include "node/observe/metrics.h"
#include "storage/state/checkpoint_taker.h"

namespace cairn::node {

class Checkpointer {
 public:
  /// Takes over `durable->checkpoints`, so that work on the files ends with this object. It does not own
  /// the three pointers.
  Checkpointer(replica::StateTransfer* transfer, DurableState* durable, Metrics* metrics,
               BaseMover::Options options);

  /// Call it once a turn, right after Replica::Apply. Takes `serve_parts` and `file` out of the effects,
  /// and returns the parts to send now.
  [[nodiscard]] std::vector<replica::Outbound> Work(replica::Effects* effects);
  /// Call it once a tick, between two turns. `now` is monotonic. `index_shrinks`: IndexKeeper::IsReclaiming.
  /// `highest_base`: IndexKeeper::HighestBase.
  void Poll(Micros now, bool index_shrinks, Slot highest_base);

  /// Whether peers wait for parts.
  [[nodiscard]] bool HasWork() const { return !asked_.empty(); }
  /// Whether each turn erases some rows, so that the loop should turn often.
  [[nodiscard]] bool sweeps() const { return mover_.sweeps(); }
  /// Whether the next ticks bring the end of a step.
  [[nodiscard]] bool AwaitsTicks() const { return taker_ != nullptr || mover_.busy(); }
  /// The free bytes that the node keeps beside its reserve, so that it can still write a checkpoint when
  /// its disk counts as full. Under the policy "all" it keeps them only if its blocks take more than twice
  /// its live data.
  [[nodiscard]] std::uint64_t RoomToKeep() const;
  /// Adds sizes, notes, and what the driver waits for. Requires: the report has the replica's part.
  void Describe(api::StatusReport* report) const;
  [[nodiscard]] const DiskMeter& meter() const { return meter_; }

 private:
  void Take(Slot slot);
  void Abandon();
  void PollTaker(Micros now);
  void OnTaken(const storage::CheckpointTaker::Taken& taken, Micros now);
  [[nodiscard]] std::vector<replica::Outbound> Serve(const std::vector<replica::ServePart>& asks);
  void PollFetched();
  void PollDamage(Micros now);

  replica::StateTransfer* transfer_;
  const DurableState* durable_;
  Metrics* metrics_;
  const std::unique_ptr<storage::CheckpointStore> store_;

  Slot slot_ = 0;  // Of the last checkpoint that was begun.
  Micros began_ = 0;
  Micros logged_at_ = 0;
  std::optional<std::string> failure_;  // Why the last checkpoint failed.
  std::shared_ptr<storage::CheckpointTaker> taker_;
  system::Worker disposer_;  // Destroys abandoned takers, which waits for the disk.

  std::deque<replica::ServePart> asked_;
  net::WarnLimiter warnings_;
  Micros next_damage_poll_ = 0;
  bool is_damaged_ = false;  // Whether the last poll found the base damaged.

  BaseMover mover_;
  DiskMeter meter_;
};

}  // namespace cairn::node
