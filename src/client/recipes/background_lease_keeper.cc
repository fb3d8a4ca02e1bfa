#include "client/recipes/background_lease_keeper.h"

#include <utility>

#include "base/system/clock.h"
#include "client/recipes/lock_queue.h"

namespace cairn::client {

BackgroundLeaseKeeper::BackgroundLeaseKeeper(std::unique_ptr<Client> client,
                                             std::chrono::seconds ttl,
                                             std::function<void()> on_lost)
    : client_(std::move(client)),
      lease_(static_cast<std::uint32_t>(ttl.count()), client_.get()),
      on_lost_(std::move(on_lost)) {}

BackgroundLeaseKeeper::~BackgroundLeaseKeeper() {
  if (thread_.joinable()) {
    {
      const std::lock_guard lock(mutex_);
      stopping_ = true;
    }
    wakeup_.notify_all();
    thread_.join();
  }
  lease_.Revoke();
}

Status BackgroundLeaseKeeper::Grant() { return StartIfOk(lease_.Grant()); }

Status BackgroundLeaseKeeper::Lock(const std::string& name, Micros timeout) {
  const Micros deadline = system::MonotonicNow() + timeout;
  const Result<Revision> token = AwaitLock(name, "waits", &lease_, client_.get(), [deadline] {
    return system::MonotonicNow() < deadline;
  });
  token_ = token.ok() ? token.value() : 0;
  return StartIfOk(token.ok() && token_ == 0
                       ? Status::Unavailable("the lock did not become free before the timeout")
                       : token.status());
}

bool BackgroundLeaseKeeper::held() const { return system::MonotonicNow() < lost_at_; }

Status BackgroundLeaseKeeper::StartIfOk(Status status) {
  if (status.ok()) {
    lost_at_ = lease_.LostAt();
    thread_ = std::thread([this] { Loop(); });
  }
  return status;
}

void BackgroundLeaseKeeper::Loop() {
  std::unique_lock lock(mutex_);
  while (!wakeup_.wait_for(lock, std::chrono::microseconds(LeaseKeeper::kPollInterval),
                           [this] { return stopping_; })) {
    lock.unlock();
    const bool kept = lease_.Poll();
    lost_at_ = kept ? lease_.LostAt() : 0;
    if (!kept) {
      if (on_lost_) {
        on_lost_();
      }
      return;
    }
    lock.lock();
  }
}

}  // namespace cairn::client
