#include "node/health/disk_meter.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include "base/system/clock.h"
#include "storage/directory/damage.h"
#include "storage/files/files.h"

namespace cairn::node {
namespace {

/// When work that has taken so much processor time is due again.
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
  thread_ = std::thread([this] { Run(); });
}

DiskMeter::~DiskMeter() {
  {
    const std::lock_guard lock(mutex_);
    leave_ = true;
  }
  changed_.notify_one();
  thread_.join();
}

void DiskMeter::Look(Micros now) {
  if (noting_ == nullptr) {
    const std::lock_guard lock(mutex_);
    if (reading_ != nullptr || weighed_ == durable_->machine->applied()) {
      return;
    }
    // A new base that is much smaller shows that the last result is outdated.
    const Slot base = durable_->base->slot();
    const bool has_shrunk = std::exchange(base_, base) != base &&
                            2 * durable_->base->get()->index()->file_bytes() < rows_.value_or(0);
    if (now < weigh_at_ && !has_shrunk) {
      return;
    }
    weighed_ = durable_->machine->applied();
    noting_ = std::make_unique<storage::StateWeight>(durable_->state.get());
  }
  if (noting_->NoteSome()) {
    const std::lock_guard lock(mutex_);
    reading_ = std::move(noting_);
    changed_.notify_one();
  }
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

void DiskMeter::Run() {
  Micros took = 0;  // by the weighing in progress
  for (std::unique_lock lock(mutex_);;) {
    const Micros rest = measure_at_ - std::min(measure_at_, system::MonotonicNow());
    changed_.wait_for(lock, std::chrono::microseconds(rest),
                      [this] { return leave_ || reading_ != nullptr; });
    if (leave_) {
      return;
    }
    storage::StateWeight* const weight = reading_.get();
    lock.unlock();
    if (system::MonotonicNow() >= measure_at_) {
      MeasureFolders();
    }
    const Micros began = system::ThreadTime();
    const bool is_done = weight != nullptr && weight->ReadSome();
    took += weight != nullptr ? system::ThreadTime() - began : 0;
    lock.lock();
    if (is_done) {
      if (weight->bytes()) {
        rows_ = weight->bytes();
        keys_ = weight->keys();
      }
      weigh_at_ = NextMeasurement(std::exchange(took, 0));
      reading_.reset();
    }
  }
}

}  // namespace cairn::node
