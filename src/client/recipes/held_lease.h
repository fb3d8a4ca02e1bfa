#pragma once
// A lease, or a lock, that a thread of its own keeps alive.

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
  /// The thread calls `lost`, if it is set, when the lease is lost. Requires: a life that a lease may have.
  HeldLease(std::unique_ptr<Client> client, std::chrono::seconds life, std::function<void()> lost);
  /// Ends the lease.
  ~HeldLease();
  HeldLease(const HeldLease&) = delete;
  HeldLease& operator=(const HeldLease&) = delete;

  /// Grants the lease, and starts the thread.
  Status Grant();
  /// Instead of Grant: takes the lock `name`. Unavailable if it is not free within `patience`.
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
