#include "client/recipes/held_lease.h"

#include <utility>

#include "base/system/clock.h"
#include "client/recipes/place.h"

namespace cairn::client {

HeldLease::HeldLease(std::unique_ptr<Client> client, std::chrono::seconds life,
                     std::function<void()> lost)
    : client_(std::move(client)),
      lease_(static_cast<std::uint32_t>(life.count()), client_.get()),
      lost_(std::move(lost)) {}

HeldLease::~HeldLease() {
  if (thread_.joinable()) {
    {
      const std::lock_guard lock(mutex_);
      ended_ = true;
    }
    end_.notify_all();
    thread_.join();
  }
  lease_.End();
}

Status HeldLease::Grant() { return StartIf(lease_.Grant()); }

Status HeldLease::Lock(const std::string& name, Micros patience) {
  const Micros until = system::MonotonicNow() + patience;
  const Result<Revision> token = AwaitTurn(name, "waits", &lease_, client_.get(),
                                           [until] { return system::MonotonicNow() < until; });
  token_ = token.ok() ? token.value() : 0;
  return StartIf(token.ok() && token_ == 0
                     ? Status::Unavailable("the lock did not become free before the timeout")
                     : token.status());
}

bool HeldLease::held() const { return system::MonotonicNow() < lost_at_; }

Status HeldLease::StartIf(Status status) {
  if (status.ok()) {
    lost_at_ = lease_.LostAt();
    thread_ = std::thread([this] { Keep(); });
  }
  return status;
}

void HeldLease::Keep() {
  std::unique_lock lock(mutex_);
  while (!end_.wait_for(lock, std::chrono::microseconds(KeptLease::kKeepEvery),
                        [this] { return ended_; })) {
    lock.unlock();
    const bool kept = lease_.Keep();
    lost_at_ = kept ? lease_.LostAt() : 0;
    if (!kept) {
      if (lost_) {
        lost_();
      }
      return;
    }
    lock.lock();
  }
}

}  // namespace cairn::client
