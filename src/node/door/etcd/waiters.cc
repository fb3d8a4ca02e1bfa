#include "node/door/etcd/waiters.h"

#include <utility>

namespace cairn::door::etcd {
namespace {

// Half of a connection's streams, and an eighth of the server's request memory.
constexpr std::size_t kMostWaitersOfAConnection = 500;
constexpr std::size_t kMostBytesOfWaiters = std::size_t{8} << 20;

}  // namespace

Waiters::Queued::Queued(Runner* runner, const CallerPtr& caller, ops::Candidacy candidacy)
    : op(runner->SessionOf(caller), std::move(candidacy)), task(runner, caller) {}

Waiters::Waiters(std::size_t most) : calls_(most), bytes_(kMostBytesOfWaiters) {}

Waiters::Handle Waiters::Seat(const CallerPtr& caller, const void* connection, std::size_t bytes) {
  if (!calls_.Allows(caller.get()) || !bytes_.Allows(caller.get(), bytes) ||
      by_connection_[connection] == kMostWaitersOfAConnection) {
    return nullptr;
  }
  calls_.Take(caller.get());
  ++by_connection_[connection];
  bytes_.Take(caller.get(), bytes);
  return {this, [caller, connection, bytes](Waiters* self) {
            self->calls_.Release(caller.get());
            self->bytes_.Release(caller.get(), bytes);
            if (--self->by_connection_.at(connection) == 0) {
              self->by_connection_.erase(connection);
            }
          }};
}

Waiters::Handle Waiters::Enter(Handle seat, Runner* runner, const CallerPtr& caller,
                               ops::Candidacy candidacy, Then then) {
  const auto one = queued_.emplace(queued_.end(), runner, caller, std::move(candidacy));
  one->seat = std::move(seat);
  one->then = std::move(then);
  one->task.Run(&one->op, [this, one](Task::Event event) {
    if (one->then) {
      one->then(one->op);
    }
    if (event == Task::Event::kOutput) {
      one->task.Resume();
    } else if (!one->then) {
      queued_.erase(one);
    }
  });
  return {this, [one](Waiters* self) {
            if (one->op.ended()) {
              self->queued_.erase(one);
              return;
            }
            one->then = nullptr;
            one->op.Leave();
            one->task.Resume();
          }};
}

}  // namespace cairn::door::etcd
