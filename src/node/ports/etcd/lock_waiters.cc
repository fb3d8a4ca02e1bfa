#include "node/ports/etcd/lock_waiters.h"

#include <utility>

namespace cairn::ports::etcd {
namespace {

// Half of a connection's streams, and an eighth of the server's request memory.
constexpr std::size_t kMaxWaitersPerConnection = 500;
constexpr std::size_t kMaxWaiterBytes = std::size_t{8} << 20;

}  // namespace

LockWaiters::Waiter::Waiter(Runner* runner, const CallerPtr& caller, const void* connection,
                            ops::QueueOptions options)
    : op(runner->SessionFor(caller), std::move(options)), task(runner, caller, connection) {}

LockWaiters::LockWaiters(std::size_t max_calls) : calls_(max_calls), bytes_(kMaxWaiterBytes) {}

LockWaiters::Handle LockWaiters::Reserve(const CallerPtr& caller, const void* connection,
                                         std::size_t bytes) {
  if (!calls_.Allows(caller.get()) || !bytes_.Allows(caller.get(), bytes) ||
      calls_by_connection_[connection] == kMaxWaitersPerConnection) {
    return nullptr;
  }
  calls_.Acquire(caller.get());
  ++calls_by_connection_[connection];
  bytes_.Acquire(caller.get(), bytes);
  return {this, [caller, connection, bytes](LockWaiters* self) {
            self->calls_.Release(caller.get());
            self->bytes_.Release(caller.get(), bytes);
            if (--self->calls_by_connection_.at(connection) == 0) {
              self->calls_by_connection_.erase(connection);
            }
          }};
}

LockWaiters::Handle LockWaiters::Enqueue(Handle reservation, Runner* runner,
                                         const CallerPtr& caller, const void* connection,
                                         ops::QueueOptions options, Callback callback) {
  const auto waiter =
      waiters_.emplace(waiters_.end(), runner, caller, connection, std::move(options));
  waiter->reservation = std::move(reservation);
  waiter->callback = std::move(callback);
  waiter->task.Run(&waiter->op, [this, waiter](Task::Event event) {
    if (waiter->callback) {
      waiter->callback(waiter->op);
    }
    if (event == Task::Event::kOutput) {
      waiter->task.Resume();
    } else if (!waiter->callback) {
      waiters_.erase(waiter);
    }
  });
  return {this, [waiter](LockWaiters* self) {
            if (waiter->op.ended()) {
              self->waiters_.erase(waiter);
              return;
            }
            waiter->callback = nullptr;
            waiter->op.Leave();
            waiter->task.Resume();
          }};
}

}  // namespace cairn::ports::etcd
