#pragma once
// Gives each client a share (core/engine/budget.h) of what long calls hold at the HTTP server: connections,
// streams, and the bodies of requests. The server bounds these too, but it does not know the clients, and it
// never closes a connection that has an open call. This class belongs to the thread of the port.

#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "core/engine/budget.h"
#include "node/door/etcd/channel.h"

namespace cairn::door::etcd {

class OpenStreams {
 public:
  explicit OpenStreams(std::size_t most_connections);

  /// Counts a call until the last copy of the result is destroyed, which may happen after this object is.
  /// Returns null if the client has used up its share. Calls without a client are never refused.
  [[nodiscard]] std::shared_ptr<void> Open(const Channel::Context& call);

 private:
  struct Budgets {
    engine::Budget connections;
    engine::Budget streams;
    engine::Budget body_bytes;
    std::map<std::pair<std::string, const void*>, std::size_t> calls =
        {};  // By client and connection.
  };
  std::shared_ptr<Budgets> budgets_;
};

}  // namespace cairn::door::etcd
