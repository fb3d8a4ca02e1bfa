#pragma once
// Measures the space that each part of a data directory takes, and how much of it is live data. A
// background thread measures the folders up to once a second, and scans the state
// (storage/state/state_weight.h) if it has changed. Each job uses at most 0.5% of a core, so a
// large state is scanned rarely.

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>

#include "api/status_report.h"
#include "base/system/worker.h"
#include "node/durable_state.h"
#include "storage/state/state_weight.h"

namespace cairn::node {

class DiskMeter {
 public:
  /// Measures the folders once before it returns. `durable` must outlive this object.
  explicit DiskMeter(const DurableState* durable);

  /// Starts due jobs. Call it once per tick, on the state's thread. `now` is monotonic.
  void Poll(Micros now);

  /// Until the first scan ends, the size of the base's file is reported as the live data.
  [[nodiscard]] api::DiskUse usage() const;
  /// Returns the number of keys at the last scan, or 0 before the first.
  [[nodiscard]] std::uint64_t keys() const { return keys_; }
  /// Returns the slot of the last checkpoint in quarantine/ that differed from the quorum's, or 0.
  [[nodiscard]] Slot mismatch_slot() const;

 private:
  [[nodiscard]] bool IsScanDue(Micros now);
  /// Reads one chunk of the state and posts the next as a new job, so that shutdown waits for at
  /// most one chunk. `took` is the CPU time of the earlier chunks.
  void ScanChunk(Micros took);
  void MeasureFolders();

  const DurableState* durable_;
  // Used only by the event loop.
  std::optional<Slot> scanned_slot_;  // The applied slot when the last scan began.
  Slot base_ = 0;                     // As of the last IsScanDue.
  // The loop uses the next three members only while the worker is idle.
  std::unique_ptr<storage::StateWeight> scan_;
  Micros measure_at_ = 0;
  Micros scan_at_ = 0;
  std::atomic<std::uint64_t> keys_ = 0;

  mutable std::mutex mutex_;  // Guards the next three members.
  api::DiskUse usage_;
  std::optional<std::uint64_t> state_bytes_;  // The result of the last scan.
  Slot mismatch_slot_ = 0;
  system::Worker worker_;  // Declared last, because its thread uses the other members.
};

}  // namespace cairn::node
