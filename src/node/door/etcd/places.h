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

namespace cairn::door::etcd {

class Places {
 public:
  struct Claim {
    std::shared_ptr<const api::Caller> caller = nullptr;
    const void* connection = nullptr;
    std::function<void()> begin = nullptr;  ///< Null once the claim has a permit.
  };
  using Ticket = std::list<Claim>::iterator;

  explicit Places(std::size_t count) : count_(count), budget_(count) {}

  /// Runs `on_acquired` when a permit is free, possibly at once. It must not acquire or release.
  [[nodiscard]] Ticket Take(std::shared_ptr<const api::Caller> caller, const void* connection,
                            std::function<void()> begin);
  /// Returns whether Acquire would grant a permit at once.
  [[nodiscard]] bool HasRoom(const api::Caller* caller, const void* connection) const;
  /// Returns the permit, or stops waiting for it.
  void Leave(Ticket ticket);

 private:
  bool Grant(Ticket ticket);

  const std::size_t count_;
  engine::Budget budget_;
  std::list<Claim> running_;
  std::list<Claim> waiting_;
  std::map<const void*, std::size_t> taken_;
};

}  // namespace cairn::door::etcd
