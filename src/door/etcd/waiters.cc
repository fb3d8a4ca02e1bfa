#include "door/etcd/waiters.h"

#include <utility>

namespace cairn::door::etcd {
namespace {

// Half of the streams of a connection, and an eighth of the server's memory for requests.
constexpr std::size_t kMostWaitersOfAConnection = 500;
constexpr std::size_t kMostBytesOfWaiters = std::size_t{8} << 20;

}  // namespace

Waiters::Queued::Queued(Runner* runner, const CallerPtr& caller, ops::Candidacy candidacy)
    : op(runner->SessionOf(caller), std::move(candidacy)), task(runner, caller) {}

Waiters::Handle Waiters::Seat(const void* connection, std::size_t bytes) {
  if (count_ >= most_ || bytes_ + bytes > kMostBytesOfWaiters ||
      by_connection_[connection] == kMostWaitersOfAConnection) {
    return nullptr;
  }
  ++count_;
  ++by_connection_[connection];
  bytes_ += bytes;
  return {this, [connection, bytes](Waiters* self) {
            --self->count_;
            self->bytes_ -= bytes;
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
