#pragma once
// LockWaiters tracks the calls that wait for a lock or observe an election. Such calls may last for
// days, so they get only part of the port's connections, streams and memory, and each client gets a
// share of that part. Use it only on the port's thread.

#include <cstddef>
#include <functional>
#include <list>
#include <map>
#include <memory>

#include "api/ops/queue.h"
#include "core/engine/budget.h"
#include "node/door/task.h"

namespace cairn::door::etcd {

class Waiters {
 public:
  /// Holds a resource until the last copy is destroyed. It must not outlive the LockWaiters.
  using Handle = std::shared_ptr<void>;
  /// Called for each output of the op and at its end. It must not destroy the handle.
  using Then = std::function<void(const ops::Queue& op)>;

  explicit Waiters(std::size_t most);
  Waiters(const Waiters&) = delete;
  Waiters& operator=(const Waiters&) = delete;

  /// Reserves capacity for a call with a request of size `bytes`. Returns null if there is none.
  [[nodiscard]] Handle Seat(const CallerPtr& caller, const void* connection, std::size_t bytes);
  /// Starts an op that waits in the queue. If the returned handle is destroyed before the op ends,
  /// `callback` is no longer called, and the op keeps `reservation` until it has left the queue.
  [[nodiscard]] Handle Enter(Handle seat, Runner* runner, const CallerPtr& caller,
                             ops::Candidacy candidacy, Then then);

 private:
  struct Queued {
    Queued(Runner* runner, const CallerPtr& caller, ops::Candidacy candidacy);

    Handle seat;
    Then then;  // Null while the op is leaving the queue.
    ops::Queue op;
    Task task;
  };

  engine::Budget calls_;
  engine::Budget bytes_;
  std::map<const void*, std::size_t> by_connection_;
  std::list<Queued> queued_;
};

}  // namespace cairn::door::etcd
