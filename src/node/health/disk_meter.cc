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
Micros NextMeasurement(Micros took) {
  constexpr Micros kRestFactor = 200;
  return system::MonotonicNow() + std::max(kSecond, kRestFactor * took);
}

}  // namespace

DiskMeter::DiskMeter(const DurableState* durable) : durable_(durable) {
  if (const std::shared_ptr<storage::CheckpointFile> file = durable->base->get()) {
    use_.live = file->index()->file_bytes();
  }
  MeasureFolders();
  worker_.Post([] {});  // Starts the thread now, so that a failure occurs at startup.
}

void DiskMeter::Look(Micros now) {
  if (worker_.IsBusy()) {
    return;
  }
  if (weight_ == nullptr && IsWeighingDue(now)) {
    weighed_ = durable_->machine->applied();
    weight_ = std::make_unique<storage::StateWeight>(durable_->state.get());
  }
  if (weight_ != nullptr && weight_->NoteSome()) {
    worker_.Post([this] { Weigh(0); });
  } else if (now >= measure_at_) {
    worker_.Post([this] { MeasureFolders(); });
  }
}

bool DiskMeter::IsWeighingDue(Micros now) {
  if (weighed_ == durable_->machine->applied()) {
    return false;
  }
  // A new base that is much smaller shows that the last result is outdated.
  const Slot base = durable_->base->slot();
  const bool has_shrunk = std::exchange(base_, base) != base &&
                          2 * durable_->base->get()->index()->file_bytes() < rows_.value_or(0);
  return now >= weigh_at_ || has_shrunk;
}

api::DiskUse DiskMeter::use() const {
  const std::lock_guard lock(mutex_);
  api::DiskUse use = use_;
  use.live = rows_ ? *rows_ + use.history : use.live;
  return use;
}

Slot DiskMeter::differed() const {
  const std::lock_guard lock(mutex_);
  return differed_;
}

void DiskMeter::MeasureFolders() {
  const Micros began = system::ThreadTime();
  const auto space = [this](const char* name) {
    return storage::SpaceOf(durable_->directory.Sub(name));
  };
  api::DiskUse use{.ledger = space("ledger"),
                   .state = space("state"),
                   .versions = space("versions"),
                   .history = space("history"),
                   .checkpoints = space("checkpoints")};
  use.total = use.ledger + use.state + use.versions + use.history + use.checkpoints;
  const Slot differed = storage::LastWrongCheckpoint(durable_->directory.path());
  measure_at_ = NextMeasurement(system::ThreadTime() - began);
  const std::lock_guard lock(mutex_);
  use.live = use_.live;
  use_ = use;
  differed_ = differed;
}

void DiskMeter::Weigh(Micros took) {
  if (system::MonotonicNow() >= measure_at_) {
    MeasureFolders();
  }
  const Micros began = system::ThreadTime();
  const bool is_done = weight_->ReadSome();
  took += system::ThreadTime() - began;
  if (!is_done) {
    return worker_.Post([this, took] { Weigh(took); });
  }
  if (weight_->bytes()) {
    const std::lock_guard lock(mutex_);
    rows_ = weight_->bytes();
    keys_ = weight_->keys();
  }
  weigh_at_ = NextMeasurement(took);
  weight_.reset();
}

}  // namespace cairn::node
