#pragma once
// Measures how much space the parts of a data directory take, and how much of it is live data. A thread does
// both: it looks at the folders each second, and weighs the state (storage/state/state_weight.h) if that has
// changed. Each of the two takes half a percent of a processor at most, so a large state is weighed rarely.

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

  /// Once a tick, on the thread that uses the state. `now` is monotonic.
  void Look(Micros now);

  /// Until the state was first weighed, the live data is the size of the base's file.
  [[nodiscard]] api::DiskUse use() const;
  /// Returns the number of keys at the last weighing, or 0 before the first.
  [[nodiscard]] std::uint64_t keys() const { return keys_; }
  /// See api::StatusReport. It is 0 again when a person has deleted that checkpoint from quarantine/.
  [[nodiscard]] Slot differed() const;

 private:
  [[nodiscard]] bool IsWeighingDue(Micros now);
  /// Reads one chunk of the state, and posts the next as a new job, so that a shutdown waits for one chunk
  /// only. `took` is the processor time of the earlier chunks.
  void Weigh(Micros took);
  void MeasureFolders();

  const DurableState* durable_;
  // Of the loop.
  std::optional<Slot> weighed_;  // the applied slot when the last weighing began
  Slot base_ = 0;                // at the last look
  // The loop uses these three only while the worker is idle.
  std::unique_ptr<storage::StateWeight> weight_;
  Micros measure_at_ = 0;
  Micros weigh_at_ = 0;
  std::atomic<std::uint64_t> keys_ = 0;

  mutable std::mutex mutex_;  // for what follows
  api::DiskUse use_;
  std::optional<std::uint64_t> rows_;  // the result of the last weighing
  Slot differed_ = 0;
  system::Worker worker_;  // Declared last: it uses the other members.
};

}  // namespace cairn::node
