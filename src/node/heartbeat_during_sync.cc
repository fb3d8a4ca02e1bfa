#include "node/heartbeat_during_sync.h"

#include <chrono>
#include <utility>

#include "base/system/clock.h"

namespace cairn::node {
namespace {

// After this many checks without a sync, the thread sleeps until the next one.
constexpr int kLooksInVain = 25;

}  // namespace

HeartbeatDuringSync::HeartbeatDuringSync(std::function<void()> beat)
    : beat_(std::move(beat)), thread_([this] { Run(); }) {}

HeartbeatDuringSync::~HeartbeatDuringSync() {
  {
    const std::lock_guard lock(mutex_);
    leave_ = true;
  }
  news_.notify_one();
  thread_.join();
}

void HeartbeatDuringSync::Begin() {
  const std::lock_guard lock(mutex_);
  waiting_since_ = system::MonotonicNow();
  ++syncs_;
  if (asleep_) {
    news_.notify_one();
  }
}

void HeartbeatDuringSync::End() {
  const std::lock_guard lock(mutex_);
  waiting_since_ = 0;
}

void HeartbeatDuringSync::Run() {
  std::unique_lock lock(mutex_);
  int in_vain = 0;
  while (!leave_) {
    const std::uint64_t before = syncs_;
    asleep_ = in_vain >= kLooksInVain;
    if (asleep_) {
      news_.wait(lock, [&] { return leave_ || syncs_ != before; });
      asleep_ = false;
    } else {
      news_.wait_for(lock, std::chrono::microseconds(kEvery), [this] { return leave_; });
    }
    const Micros waits = waiting_since_ == 0 ? 0 : system::MonotonicNow() - waiting_since_;
    in_vain = syncs_ == before && waits == 0 ? in_vain + 1 : 0;
    if (!leave_ && Repeats(waits)) {
      beat_();
    }
  }
}

}  // namespace cairn::node
