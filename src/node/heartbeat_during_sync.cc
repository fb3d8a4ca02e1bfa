#include "node/heartbeat_during_sync.h"

#include <chrono>
#include <utility>

#include "base/system/clock.h"

namespace cairn::node {
namespace {

// After this many checks without a sync, the thread sleeps until the next one.
constexpr int kMaxIdleChecks = 25;

}  // namespace

HeartbeatDuringSync::HeartbeatDuringSync(std::function<void()> beat)
    : beat_(std::move(beat)), thread_([this] { Run(); }) {}

HeartbeatDuringSync::~HeartbeatDuringSync() {
  {
    const std::lock_guard lock(mutex_);
    stop_ = true;
  }
  wakeup_.notify_one();
  thread_.join();
}

void HeartbeatDuringSync::Begin() {
  const std::lock_guard lock(mutex_);
  waiting_since_ = system::MonotonicNow();
  ++syncs_;
  if (asleep_) {
    wakeup_.notify_one();
  }
}

void HeartbeatDuringSync::End() {
  const std::lock_guard lock(mutex_);
  waiting_since_ = 0;
}

void HeartbeatDuringSync::Run() {
  std::unique_lock lock(mutex_);
  int idle_checks = 0;
  while (!stop_) {
    const std::uint64_t before = syncs_;
    asleep_ = idle_checks >= kMaxIdleChecks;
    if (asleep_) {
      wakeup_.wait(lock, [&] { return stop_ || syncs_ != before; });
      asleep_ = false;
    } else {
      wakeup_.wait_for(lock, std::chrono::microseconds(kInterval), [this] { return stop_; });
    }
    const Micros waited = waiting_since_ == 0 ? 0 : system::MonotonicNow() - waiting_since_;
    idle_checks = syncs_ == before && waited == 0 ? idle_checks + 1 : 0;
    if (!stop_ && ShouldRepeat(waited)) {
      beat_();
    }
  }
}

}  // namespace cairn::node
