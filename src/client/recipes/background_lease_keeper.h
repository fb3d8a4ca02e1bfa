#pragma once
// Implements cairn::Lease: runs a LeaseKeeper on the thread of a client's loop, for a lease or a lock.

#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <thread>

#include "client/recipes/lease_keeper.h"

namespace cairn::client {

class BackgroundLeaseKeeper {
 public:
  /// When the lease is lost, a new thread calls `on_lost`, which may therefore wait for the client.
  /// Requires: `ttl` is a valid TTL, and the client's loop has a thread that runs no code of the application.
  BackgroundLeaseKeeper(Client client, std::chrono::seconds ttl, std::function<void()> on_lost);
  /// Stops the renewals, and revokes the lease.
  ~BackgroundLeaseKeeper();
  BackgroundLeaseKeeper(const BackgroundLeaseKeeper&) = delete;
  BackgroundLeaseKeeper& operator=(const BackgroundLeaseKeeper&) = delete;

  /// Grants the lease, and starts its renewals.
  Status Grant();
  /// Like Grant, but also acquires the lock `name`. Returns kUnavailable after `timeout`.
  Status Lock(const std::string& name, Micros timeout);

  [[nodiscard]] api::LeaseId id() const { return lease_.id(); }
  [[nodiscard]] bool held() const;
  [[nodiscard]] Revision token() const { return token_; }

 private:
  Status StartIfOk(Status status);
  void SchedulePoll();
  void OnPolled(bool is_kept);

  Client client_;
  LeaseKeeper lease_;
  std::function<void()> on_lost_;
  Revision token_ = 0;
  std::atomic<Micros> lost_at_ = 0;
  std::thread lost_thread_;
  // Only the loop uses these members. A timer that outlives this object keeps the flag.
  const std::shared_ptr<bool> is_stopped_ = std::make_shared<bool>(false);
  bool is_polling_ = false;
  Callback<bool> on_idle_;
};

}  // namespace cairn::client
