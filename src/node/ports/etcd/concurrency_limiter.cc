#include "node/ports/etcd/concurrency_limiter.h"

#include <utility>

namespace cairn::ports::etcd {

ConcurrencyLimiter::Ticket ConcurrencyLimiter::Acquire(std::shared_ptr<const api::Caller> caller,
                                                       const void* connection,
                                                       std::function<void()> on_acquired) {
  const auto ticket =
      waiting_.insert(waiting_.end(), {std::move(caller), connection, std::move(on_acquired)});
  (void)TryGrant(ticket);
  return ticket;
}

void ConcurrencyLimiter::Release(Ticket ticket) {
  if (ticket->on_acquired) {
    waiting_.erase(ticket);
    return;
  }
  if (--permits_by_connection_.at(ticket->connection) == 0) {
    permits_by_connection_.erase(ticket->connection);
  }
  budget_.Release(ticket->caller.get());
  running_.erase(ticket);
  for (auto next = waiting_.begin(); next != waiting_.end() && !TryGrant(next);) {
    ++next;
  }
}

bool ConcurrencyLimiter::CanAcquire(const api::Caller* caller, const void* connection) const {
  const auto permits = permits_by_connection_.find(connection);
  return budget_.Allows(caller) &&
         (permits == permits_by_connection_.end() || permits->second < limit_ - limit_ / 4);
}

bool ConcurrencyLimiter::TryGrant(Ticket ticket) {
  if (!CanAcquire(ticket->caller.get(), ticket->connection)) {
    return false;
  }
  ++permits_by_connection_[ticket->connection];
  budget_.Acquire(ticket->caller.get());
  running_.splice(running_.end(), waiting_, ticket);
  std::exchange(ticket->on_acquired, nullptr)();
  return true;
}

}  // namespace cairn::ports::etcd
