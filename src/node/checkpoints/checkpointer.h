#pragma once
// Does the file I/O for checkpoints that the replica requests (core/replica/transfer/pruning.h). It
// takes checkpoints (rule P1), serves their parts to peers, stores fetched parts, and has damaged
// parts of the base fetched again. Its BaseMover moves the base and frees the space.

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
  /// Takes ownership of `durable->checkpoints`, so that all work on the files ends with this
  /// object. The pointers are not owned.
  Checkpointer(replica::StateTransfer* transfer, DurableState* durable, Metrics* metrics,
               BaseMover::Options options);

  /// Carries out the checkpoint effects, removing `serve_parts` and `file` from them, and returns
  /// the parts to send. Call it once per turn, right after Replica::Apply.
  [[nodiscard]] std::vector<replica::Outbound> HandleEffects(replica::Effects* effects);
  /// Advances background work. Call it once per tick, between turns. `now` is monotonic. The other
  /// arguments are IndexManager::IsReclaiming and IndexManager::HighestBase.
  void Poll(Micros now, bool is_index_shrinking, Slot highest_base);

  /// Returns true while peers are waiting for parts.
  [[nodiscard]] bool HasWork() const { return !part_requests_.empty(); }
  /// Returns true while each turn erases rows, so the loop should not sleep long.
  [[nodiscard]] bool is_sweeping() const { return mover_.is_sweeping(); }
  /// Returns true while background work needs to be polled.
  [[nodiscard]] bool NeedsTicks() const { return taker_ != nullptr || mover_.busy(); }
  /// Returns the bytes to keep free on top of the disk reserve, so that a checkpoint still fits
  /// when the disk counts as full. Under the retention policy "all" it returns 0, unless the blocks
  /// take more than twice the space of the live data.
  [[nodiscard]] std::uint64_t ExtraReserve() const;
  /// Adds disk usage, notes and what pruning waits for. Requires: `report->replica` is filled in.
  void AddToReport(api::StatusReport* report) const;
  [[nodiscard]] const DiskMeter& meter() const { return meter_; }

 private:
  void StartCheckpoint(Slot slot);
  void AbandonCheckpoint();
  void PollTaker(Micros now);
  void OnTaken(const storage::CheckpointTaker::FileResult& taken, Micros now);
  [[nodiscard]] std::vector<replica::Outbound> ServeParts(
      const std::vector<replica::ServePart>& requests);
  void PollFetched();
  void PollDamage(Micros now);

  replica::StateTransfer* transfer_;
  const DurableState* durable_;
  Metrics* metrics_;
  const std::unique_ptr<storage::CheckpointStore> store_;

  Slot slot_ = 0;  // The last checkpoint that was started.
  Micros start_time_ = 0;
  Micros logged_at_ = 0;
  std::optional<std::string> failure_;  // Why the last checkpoint failed.
  std::shared_ptr<storage::CheckpointTaker> taker_;
  system::Worker disposer_;  // Destroys abandoned takers, which blocks on the disk.

  std::deque<replica::ServePart> part_requests_;
  net::WarnLimiter warnings_;
  Micros next_damage_poll_ = 0;
  bool is_damaged_ = false;  // Whether the last poll found the base damaged.

  BaseMover mover_;
  DiskMeter meter_;
};

}  // namespace cairn::node
