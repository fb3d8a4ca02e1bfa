#include "node/health/disk_meter.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/system/clock.h"
#include "storage/directory/damage.h"
#include "storage/files/files.h"

namespace cairn::node {
namespace {

/// Returns when to repeat a job that took `took` of CPU time.
Micros NextMeasurementTime(Micros took) {
  constexpr Micros kIdleFactor = 200;
  return system::MonotonicNow() + std::max(kSecond, kIdleFactor * took);
}

}  // namespace

DiskMeter::DiskMeter(const DurableState* durable) : durable_(durable) {
  if (const std::shared_ptr<storage::CheckpointFile> file = durable->base->get()) {
    usage_.live = file->index()->file_bytes();
  }
  MeasureFolders();
  worker_.Post([] {});  // Starts the thread now, so that a failure occurs at startup.
}

void DiskMeter::Poll(Micros now) {
  if (worker_.IsBusy()) {
    return;
  }
  if (scan_ == nullptr && IsScanDue(now)) {
    scanned_slot_ = durable_->machine->applied();
    scan_ = std::make_unique<storage::StateWeight>(durable_->state.get());
  }
  if (scan_ != nullptr && scan_->ScanOverlays()) {
    worker_.Post([this] { ScanChunk(0); });
  } else if (now >= measure_at_) {
    worker_.Post([this] { MeasureFolders(); });
  }
}

bool DiskMeter::IsScanDue(Micros now) {
  if (scanned_slot_ == durable_->machine->applied()) {
    return false;
  }
  // A new base that is much smaller shows that the last result is outdated.
  const Slot base = durable_->base->slot();
  const bool has_shrunk =
      std::exchange(base_, base) != base &&
      2 * durable_->base->get()->index()->file_bytes() < state_bytes_.value_or(0);
  return now >= scan_at_ || has_shrunk;
}

api::DiskUse DiskMeter::usage() const {
  const std::lock_guard lock(mutex_);
  api::DiskUse use = usage_;
  use.live = state_bytes_ ? *state_bytes_ + use.history : use.live;
  return use;
}

Slot DiskMeter::mismatch_slot() const {
  const std::lock_guard lock(mutex_);
  return mismatch_slot_;
}

void DiskMeter::MeasureFolders() {
  const Micros began = system::ThreadCpuTime();
  const auto space = [this](const char* name) {
    return storage::SpaceOf(durable_->directory.Sub(name));
  };
  api::DiskUse use{.ledger = space("ledger"),
                   .state = space("state"),
                   .versions = space("versions"),
                   .history = space("history"),
                   .checkpoints = space("checkpoints")};
  use.total = use.ledger + use.state + use.versions + use.history + use.checkpoints;
  const Slot mismatch_slot = storage::LastWrongCheckpoint(durable_->directory.path());
  measure_at_ = NextMeasurementTime(system::ThreadCpuTime() - began);
  const std::lock_guard lock(mutex_);
  use.live = usage_.live;
  usage_ = use;
  mismatch_slot_ = mismatch_slot;
}

void DiskMeter::ScanChunk(Micros took) {
  if (system::MonotonicNow() >= measure_at_) {
    MeasureFolders();
  }
  const Micros began = system::ThreadCpuTime();
  const bool is_done = scan_->ScanDatabase();
  took += system::ThreadCpuTime() - began;
  if (!is_done) {
    return worker_.Post([this, took] { ScanChunk(took); });
  }
  if (scan_->bytes()) {
    const std::lock_guard lock(mutex_);
    state_bytes_ = scan_->bytes();
    keys_ = scan_->keys();
  }
  scan_at_ = NextMeasurementTime(took);
  scan_.reset();
}

}  // namespace cairn::node
