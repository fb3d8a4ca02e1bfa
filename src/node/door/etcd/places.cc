#include "node/door/etcd/places.h"

#include <utility>

namespace cairn::door::etcd {

Places::Ticket Places::Take(std::shared_ptr<const api::Caller> caller, const void* connection,
                            std::function<void()> begin) {
  const auto ticket =
      waiting_.insert(waiting_.end(), {std::move(caller), connection, std::move(begin)});
  (void)Grant(ticket);
  return ticket;
}

void Places::Leave(Ticket ticket) {
  if (ticket->begin) {
    waiting_.erase(ticket);
    return;
  }
  if (--taken_.at(ticket->connection) == 0) {
    taken_.erase(ticket->connection);
  }
  budget_.Release(ticket->caller.get());
  running_.erase(ticket);
  for (auto next = waiting_.begin(); next != waiting_.end() && !Grant(next);) {
    ++next;
  }
}

bool Places::HasRoom(const api::Caller* caller, const void* connection) const {
  const auto taken = taken_.find(connection);
  return budget_.Allows(caller) && (taken == taken_.end() || taken->second < count_ - count_ / 4);
}

bool Places::Grant(Ticket ticket) {
  if (!HasRoom(ticket->caller.get(), ticket->connection)) {
    return false;
  }
  ++taken_[ticket->connection];
  budget_.Take(ticket->caller.get());
  running_.splice(running_.end(), waiting_, ticket);
  std::exchange(ticket->begin, nullptr)();
  return true;
}

}  // namespace cairn::door::etcd
