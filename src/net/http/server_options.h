#pragma once
// Where an HTTP server listens, who answers its requests, and its limits.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>

#include "base/common/limits.h"
#include "base/common/types.h"
#include "net/http/exchange.h"
#include "net/http/tls.h"

namespace cairn::net::http {

struct ServerOptions {
  std::string host = {};
  std::uint16_t port = 0;
  /// Takes a request with its whole body, or with its head if the body is streamed. It may keep the
  /// exchange and answer later. If it throws, the client gets a 500.
  std::function<void(const ExchangePtr&)> serve = nullptr;
  /// Whether the body of this HTTP/2 request is streamed, as for gRPC. Null: none is. The server adds
  /// no header but the content type to the replies to such requests.
  std::function<bool(const Request&)> streams = nullptr;
  /// The reply to a request that the server refuses before any work: 400, 408, 413, 415, 417, 431,
  /// 501, 503 or 505. The request holds what was understood. Null: `why` as plain text.
  std::function<Reply(const Request&, int status, const std::string& why)> refusal = nullptr;
  /// Writes a line to the log, from any thread.
  std::function<void(const std::string&)> warn = nullptr;
  /// Null: in the clear. While it returns no identity, connections are closed at once. When the identity
  /// changes, the clients of authorities that it lacks get no more bytes.
  TlsSource tls = nullptr;
  std::string setting = "http_port";  ///< The name of the port in the cluster file.
  std::string service = "HTTP";       ///< What the port serves, for the log.
  bool waits_for_start = false;  ///< Connections wait in the kernel's queue until Start is called.
  bool checks_users =
      false;  ///< Calls CheckLocalUser for each connection, and sets Request::denial.

  std::size_t most_connections = 10'000;
  std::size_t most_streams = 20'000;  ///< Open exchanges; one HTTP/2 connection has a quarter.
  /// Of one body: a value, with room for what may stand around it.
  std::size_t most_body_bytes = kMaxValueBytes + 16 * 1024;
  /// Of all requests. Large bodies wait while they fill half of it; beyond it a request gets a 503.
  std::size_t most_request_bytes = std::size_t{64} << 20;
  /// Of all unread replies. Exchange::WhenRoom waits while half of it is in use; beyond it the server
  /// breaks off the replies that have been unread for longest.
  std::size_t most_reply_bytes = std::size_t{96} << 20;
  Micros head_patience = 10 * kSecond;  ///< For the rest of a head, once it has begun.
  /// For the next 16 KiB of a body, for the next request over HTTP/1.x, and for a client that reads nothing.
  Micros patience = 30 * kSecond;
};

}  // namespace cairn::net::http
