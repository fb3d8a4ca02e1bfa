#pragma once
// Implements cairn::Lease: runs a LeaseKeeper on a background thread, for a lease or a lock.

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <thread>

#include "client/recipes/lease_keeper.h"

namespace cairn::client {

class BackgroundLeaseKeeper {
 public:
  /// The thread calls `on_lost`, if set, when the lease is lost. Requires: `ttl` is a valid TTL.
  BackgroundLeaseKeeper(std::unique_ptr<Client> client, std::chrono::seconds ttl,
                        std::function<void()> on_lost);
  /// Stops the thread and revokes the lease.
  ~BackgroundLeaseKeeper();
  BackgroundLeaseKeeper(const BackgroundLeaseKeeper&) = delete;
  BackgroundLeaseKeeper& operator=(const BackgroundLeaseKeeper&) = delete;

  /// Grants the lease, and starts the thread.
  Status Grant();
  /// Like Grant, but also acquires the lock `name`. Returns kUnavailable after `timeout`.
  Status Lock(const std::string& name, Micros timeout);

  [[nodiscard]] api::LeaseId id() const { return lease_.id(); }
  [[nodiscard]] bool held() const;
  [[nodiscard]] Revision token() const { return token_; }

 private:
  Status StartIfOk(Status status);
  void Loop();

  std::unique_ptr<Client> client_;
  LeaseKeeper lease_;
  std::function<void()> on_lost_;
  Revision token_ = 0;
  std::atomic<Micros> lost_at_ = 0;
  std::mutex mutex_;
  std::condition_variable wakeup_;
  bool stopping_ = false;
  std::thread thread_;
};

}  // namespace cairn::client
