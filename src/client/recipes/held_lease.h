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

#include "client/recipes/kept_lease.h"

namespace cairn::client {

class HeldLease {
 public:
  /// The thread calls `on_lost`, if set, when the lease is lost. Requires: `ttl` is a valid TTL.
  HeldLease(std::unique_ptr<Client> client, std::chrono::seconds life, std::function<void()> lost);
  /// Stops the thread and revokes the lease.
  ~HeldLease();
  HeldLease(const HeldLease&) = delete;
  HeldLease& operator=(const HeldLease&) = delete;

  /// Grants the lease, and starts the thread.
  Status Grant();
  /// Like Grant, but also acquires the lock `name`. Returns kUnavailable after `timeout`.
  Status Lock(const std::string& name, Micros patience);

  [[nodiscard]] api::LeaseId id() const { return lease_.id(); }
  [[nodiscard]] bool held() const;
  [[nodiscard]] Revision token() const { return token_; }

 private:
  Status StartIf(Status status);
  void Keep();

  std::unique_ptr<Client> client_;
  KeptLease lease_;
  std::function<void()> lost_;
  Revision token_ = 0;
  std::atomic<Micros> lost_at_ = 0;
  std::mutex mutex_;
  std::condition_variable end_;
  bool ended_ = false;
  std::thread thread_;
};

}  // namespace cairn::client
