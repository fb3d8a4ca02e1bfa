#pragma once
// An HTTP/1.x and HTTP/2 server on a loop, in the clear or under TLS. Both versions have the same
// bounds on what a client can cost: connections, streams, time and memory.
//
// A connection beyond the limit replaces the one whose client has kept the server waiting for
// longest; if there is none, it is refused. If the port is taken, the server says so once and tries
// again every few seconds, because a node's vote is worth more than its page.

#include <cstdint>
#include <memory>
#include <string>

#include "net/http/loop.h"
#include "net/http/server_options.h"
#include "net/wire/port.h"

namespace cairn::net::http {

/// All functions are for other threads than the loop's.
class Server {
 public:
  /// Listens when this returns, unless the port is taken. The loop must outlive the server.
  Server(Loop* loop, ServerOptions options);
  ~Server();
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  /// Begins to serve, unless it does already.
  void Start();
  /// Closes all connections at once, and keeps listening.
  void CloseConnections();
  /// Closes the port, and tells clients to go: by GOAWAY, or in the next response. Exchanges go on.
  void Drain();
  /// Drains, and gives open exchanges a moment from then on to end. Then it ends the rest
  /// (Exchange::OnGone) and closes all connections. No callback runs after it returns.
  void Stop();

  // These are for any thread.
  [[nodiscard]] bool listening() const;
  /// Returns why the port could not be opened yet, or "".
  [[nodiscard]] std::string outage() const;
  /// Whether that moment lasts, and connections are open.
  [[nodiscard]] bool draining() const;
  [[nodiscard]] Traffic traffic() const;
  /// Connections that got no service because there were too many.
  [[nodiscard]] std::uint64_t refused() const;

 private:
  class Listener;
  std::unique_ptr<Listener> listener_;
};

}  // namespace cairn::net::http
