#pragma once
// LockWaiters tracks the calls that wait for a lock or observe an election. Such calls may last for
// days, so they get only part of the port's connections, streams and memory, and each client gets a
// share of that part. Use it only on the port's thread.

#include <cstddef>
#include <functional>
#include <list>
#include <map>
#include <memory>

#include "api/ops/wait_in_queue.h"
#include "core/engine/budget.h"
#include "node/ports/task.h"

namespace cairn::ports::etcd {

class LockWaiters {
 public:
  /// Holds a resource until the last copy is destroyed. It must not outlive the LockWaiters.
  using Handle = std::shared_ptr<void>;
  /// Called for each output of the op and at its end. It must not destroy the handle.
  using Callback = std::function<void(const ops::WaitInQueue& op)>;

  explicit LockWaiters(std::size_t max_calls);
  LockWaiters(const LockWaiters&) = delete;
  LockWaiters& operator=(const LockWaiters&) = delete;

  /// Reserves capacity for a call with a request of size `bytes`. Returns null if there is none.
  [[nodiscard]] Handle Reserve(const CallerPtr& caller, const void* connection, std::size_t bytes);
  /// Starts an op that waits in the queue. If the returned handle is destroyed before the op ends,
  /// `callback` is no longer called, and the op keeps `reservation` until it has left the queue.
  [[nodiscard]] Handle Enqueue(Handle reservation, Runner* runner, const CallerPtr& caller,
                               const void* connection, ops::QueueOptions options,
                               Callback callback);

 private:
  struct Waiter {
    Waiter(Runner* runner, const CallerPtr& caller, const void* connection,
           ops::QueueOptions options);

    Handle reservation;
    Callback callback;  // Null while the op is leaving the queue.
    ops::WaitInQueue op;
    Task task;
  };

  engine::Budget calls_;
  engine::Budget bytes_;
  std::map<const void*, std::size_t> calls_by_connection_;
  std::list<Waiter> waiters_;
};

}  // namespace cairn::ports::etcd
