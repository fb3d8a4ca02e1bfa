#pragma once
// An HTTP/1.x and HTTP/2 server on a Loop, with or without TLS. Both versions have the same limits
// on what a client can consume: connections, streams, time and memory.
//
// At the connection limit, a new connection replaces the one that has been idle longest, or is
// refused if none is idle. If the port is taken, the server logs that once and retries every few
// seconds, because a node must keep voting even without its HTTP port.

#include <cstdint>
#include <memory>
#include <string>

#include "net/http/loop.h"
#include "net/http/server_options.h"
#include "net/wire/port.h"

namespace cairn::net::http {

/// Unless marked as thread-safe, methods must not be called on the loop's thread.
class Server {
 public:
  /// Opens the port before it returns, unless the port is taken. `loop` must outlive the server.
  Server(Loop* loop, ServerOptions options);
  ~Server();
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  /// Starts accepting connections if ServerOptions::waits_for_start has delayed that.
  void Start();
  /// Closes all connections at once, and keeps listening. For `is_silent`, see Connection::Silence.
  void CloseConnections(bool is_silent = false);
  /// Closes the port and asks clients to leave, by GOAWAY or in the next reply. Exchanges continue.
  void Drain();
  /// Drains, and gives open exchanges until 250 ms after the drain began. Then cancels the rest
  /// (Exchange::OnCancel) and closes all connections. No callback runs after this returns.
  void Stop();

  /// Returns the descriptor of a Request::connection, or -1 if it is closed. Searches all
  /// connections, and must be called on the loop's thread.
  [[nodiscard]] int FindDescriptor(const void* connection) const;

  // These are thread-safe.
  [[nodiscard]] bool listening() const;
  /// Returns why the port could not be opened yet, or "".
  [[nodiscard]] std::string listen_error() const;
  /// Returns whether connections are still open within the 250 ms after Drain.
  [[nodiscard]] bool draining() const;
  [[nodiscard]] Traffic traffic() const;
  /// Returns the number of connections that were refused at the connection limit.
  [[nodiscard]] std::uint64_t refused() const;

 private:
  class Listener;
  std::unique_ptr<Listener> listener_;
};

}  // namespace cairn::net::http
