#include "client/recipes/background_lease_keeper.h"

#include <utility>

#include "client/recipes/lock_queue.h"

namespace cairn::client {

BackgroundLeaseKeeper::BackgroundLeaseKeeper(Client client, std::chrono::seconds ttl,
                                             std::function<void()> on_lost)
    : client_(std::move(client)),
      lease_(static_cast<std::uint32_t>(ttl.count()), &client_),
      on_lost_(std::move(on_lost)) {}

BackgroundLeaseKeeper::~BackgroundLeaseKeeper() {
  client_.loop().Await<bool>([this](const Callback<bool>& done) {
    *is_stopped_ = true;
    is_polling_ ? void(on_idle_ = done) : done(true);
  });
  if (lost_thread_.joinable()) {
    lost_thread_.join();
  }
  lease_.Revoke();
}

Status BackgroundLeaseKeeper::Grant() { return StartIfOk(lease_.Grant()); }

Status BackgroundLeaseKeeper::Lock(const std::string& name, Micros timeout) {
  const Micros deadline = client_.environment().now() + timeout;
  const Result<Revision> token = AwaitLock(name, "waits", &lease_, &client_, [this, deadline] {
    return client_.environment().now() < deadline;
  });
  token_ = token.ok() ? token.value() : 0;
  return StartIfOk(token.ok() && token_ == 0
                       ? Status::Unavailable("the lock did not become free before the timeout")
                       : token.status());
}

bool BackgroundLeaseKeeper::held() const { return client_.environment().now() < lost_at_; }

Status BackgroundLeaseKeeper::StartIfOk(Status status) {
  if (status.ok()) {
    lost_at_ = lease_.LostAt();
    client_.loop().Post([this] { SchedulePoll(); });
  }
  return status;
}

void BackgroundLeaseKeeper::SchedulePoll() {
  // All leases poll in the same turn, so that many of them cost no more wake-ups than one.
  const Micros next =
      (client_.loop().now() / LeaseKeeper::kPollInterval + 1) * LeaseKeeper::kPollInterval;
  client_.loop().At(next, [this, is_stopped = is_stopped_] {
    if (!*is_stopped) {
      is_polling_ = true;
      lease_.StartPoll([this](bool is_kept) { OnPolled(is_kept); });
    }
  });
}

void BackgroundLeaseKeeper::OnPolled(bool is_kept) {
  is_polling_ = false;
  lost_at_ = is_kept ? lease_.LostAt() : 0;
  if (on_idle_) {
    std::exchange(on_idle_, nullptr)(true);
  } else if (is_kept) {
    SchedulePoll();
  } else if (on_lost_) {
    lost_thread_ = std::thread(on_lost_);
  }
}

}  // namespace cairn::client
