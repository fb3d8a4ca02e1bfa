#pragma once
// StreamLimiter gives each client a share (core/engine/budget.h) of the connections, streams and
// request bodies that long-lived calls hold. The HTTP server limits these too, but it does not know
// the clients, and never closes a connection with an open call. Use it only on the port's thread.

#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "core/engine/budget.h"
#include "node/ports/etcd/channel.h"

namespace cairn::ports::etcd {

class StreamLimiter {
 public:
  explicit StreamLimiter(std::size_t max_connections);

  /// Counts a call until the last copy of the result is destroyed, which may outlive this object.
  /// Returns null if the client has used up its share. Anonymous calls are never rejected.
  [[nodiscard]] std::shared_ptr<void> Acquire(const Channel::Context& call);

 private:
  struct Budgets {
    engine::Budget connections;
    engine::Budget streams;
    engine::Budget body_bytes;
    // The number of open calls, by client name and connection.
    std::map<std::pair<std::string, const void*>, std::size_t> calls = {};
  };
  std::shared_ptr<Budgets> budgets_;
};

}  // namespace cairn::ports::etcd
