#pragma once
// ConcurrencyLimiter is an asynchronous semaphore for jobs of one kind. A job keeps its permit
// while its client reads a large response, so a connection gets at most three quarters of the
// permits, and a client at most its share (core/engine/budget.h).

#include <cstddef>
#include <functional>
#include <list>
#include <map>
#include <memory>

#include "core/engine/budget.h"

namespace cairn::ports::etcd {

class ConcurrencyLimiter {
 public:
  struct Claim {
    std::shared_ptr<const api::Caller> caller = nullptr;
    const void* connection = nullptr;
    std::function<void()> on_acquired = nullptr;  ///< Null once the claim has a permit.
  };
  using Ticket = std::list<Claim>::iterator;

  explicit ConcurrencyLimiter(std::size_t limit) : limit_(limit), budget_(limit) {}

  /// Runs `on_acquired` when a permit is free, possibly at once. It must not acquire or release.
  [[nodiscard]] Ticket Acquire(std::shared_ptr<const api::Caller> caller, const void* connection,
                               std::function<void()> on_acquired);
  /// Returns whether Acquire would grant a permit at once.
  [[nodiscard]] bool CanAcquire(const api::Caller* caller, const void* connection) const;
  /// Returns the permit, or stops waiting for it.
  void Release(Ticket ticket);

 private:
  bool TryGrant(Ticket ticket);

  const std::size_t limit_;
  engine::Budget budget_;
  std::list<Claim> running_;
  std::list<Claim> waiting_;
  std::map<const void*, std::size_t> permits_by_connection_;
};

}  // namespace cairn::ports::etcd
