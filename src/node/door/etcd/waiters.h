#pragma once
// The calls of a port that wait for a lock or follow an election. They may last for days, so they get only a
// part of the port's connections, streams and memory, and each client gets a share of that.
// It belongs to the thread of the port.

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
  /// What it stands for lasts until its last copy is destroyed. It must not outlive the waiters.
  using Handle = std::shared_ptr<void>;
  /// Takes each output and the end. It must not destroy the handle.
  using Then = std::function<void(const ops::Queue& op)>;

  explicit Waiters(std::size_t most);
  Waiters(const Waiters&) = delete;
  Waiters& operator=(const Waiters&) = delete;

  /// A seat for a call whose request has so many bytes. Null: there is none.
  [[nodiscard]] Handle Seat(const CallerPtr& caller, const void* connection, std::size_t bytes);
  /// Runs an op for the candidacy. If the handle is destroyed before its end, `then` is no longer called,
  /// and the op keeps the seat until it has left the queue.
  [[nodiscard]] Handle Enter(Handle seat, Runner* runner, const CallerPtr& caller,
                             ops::Candidacy candidacy, Then then);

 private:
  struct Queued {
    Queued(Runner* runner, const CallerPtr& caller, ops::Candidacy candidacy);

    Handle seat;
    Then then;  // null: it leaves
    ops::Queue op;
    Task task;
  };

  engine::Budget calls_;
  engine::Budget bytes_;
  std::map<const void*, std::size_t> by_connection_;
  std::list<Queued> queued_;
};

}  // namespace cairn::door::etcd
