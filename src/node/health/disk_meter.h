#pragma once
// Measures how much space the parts of a data directory take, and how much of it is live data. A thread does
// both: it looks at the folders each second, and weighs the state (storage/state/state_weight.h) if that has
// changed. Each of the two takes half a percent of a processor at most, so a large state is weighed rarely.

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <thread>

#include "api/status_report.h"
#include "node/durable_state.h"
#include "storage/state/state_weight.h"

namespace cairn::node {

class DiskMeter {
 public:
  /// Measures the folders once before it returns. `durable` must outlive this object.
  explicit DiskMeter(const DurableState* durable);
  ~DiskMeter();
  DiskMeter(const DiskMeter&) = delete;
  DiskMeter& operator=(const DiskMeter&) = delete;

  /// Once a tick, on the thread that uses the state. `now` is monotonic.
  void Look(Micros now);

  /// Until the state was first weighed, the live data is the size of the base's file.
  [[nodiscard]] api::DiskUse use() const;
  /// Returns the number of keys at the last weighing, or 0 before the first.
  [[nodiscard]] std::uint64_t keys() const { return keys_; }
  /// See api::StatusReport. It is 0 again when a person has deleted that checkpoint from quarantine/.
  [[nodiscard]] Slot differed() const;

 private:
  void Run();
  void MeasureFolders();

  const DurableState* durable_;
  // Of the loop.
  std::optional<Slot> weighed_;  // the applied slot when the last weighing began
  Slot base_ = 0;                // at the last look
  std::unique_ptr<storage::StateWeight> noting_;
  // Of the thread.
  Micros measure_at_ = 0;
  std::atomic<std::uint64_t> keys_ = 0;

  mutable std::mutex mutex_;  // for what follows
  std::condition_variable changed_;
  bool leave_ = false;
  std::unique_ptr<storage::StateWeight> reading_;  // the thread's, while it is set
  Micros weigh_at_ = 0;
  api::DiskUse use_;
  std::optional<std::uint64_t> rows_;  // the result of the last weighing
  Slot differed_ = 0;
  std::thread thread_;
};

}  // namespace cairn::node
