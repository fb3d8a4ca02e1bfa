#pragma once
// The settings of an HTTP server: its address, its handlers and its limits.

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
  /// Handles a request once its body is complete, or once its head is complete if the body is
  /// streamed. May keep the exchange and reply later. If it throws, the client gets a 500.
  std::function<void(const ExchangePtr&)> handler = nullptr;
  /// Returns whether to stream the body of this HTTP/2 request, as for gRPC; null means never. The
  /// server adds only the content type to the headers of the reply to such a request.
  std::function<bool(const Request&)> is_streamed = nullptr;
  /// Builds the reply to a request that the server itself refuses (400, 408, 413, 415, 417, 431,
  /// 501, 503 or 505). The request may be partial. If null, the reply is `reason` as plain text.
  std::function<Reply(const Request&, int status, const std::string& reason)> refusal_reply =
      nullptr;
  /// Logs a line. Must be thread-safe.
  std::function<void(const std::string&)> warn = nullptr;
  /// Null means plaintext. While the source returns null, new connections are closed at once. When
  /// the identity changes, clients whose authority it no longer lists get no more bytes.
  TlsSource tls = nullptr;
  std::string setting = "http_port";  ///< The name of the port in the cluster file.
  std::string service = "HTTP";       ///< What the port serves, for the log.
  bool waits_for_start = false;  ///< Connections wait in the kernel's queue until Start is called.
  /// Calls CheckLocalUser for each connection, and sets Request::denial.
  bool checks_users = false;

  std::size_t max_connections = 10'000;
  std::size_t max_streams = 20'000;  ///< Open HTTP/2 streams; a connection may use a quarter.
  /// The limit for one request body: the largest value plus its envelope.
  std::size_t max_body_bytes = kMaxValueBytes + 16 * 1024;
  /// The limit for all requests. Half is for large bodies, which wait until they fit. The rest is
  /// for heads and small bodies, which get a 503 if they don't fit.
  std::size_t max_request_bytes = std::size_t{64} << 20;
  /// The limit for all unread replies. Exchange::WhenWritable waits while half of it is in use.
  /// Above the limit, the server aborts the replies that have been unread longest.
  std::size_t max_reply_bytes = std::size_t{96} << 20;
  Micros head_timeout = 10 * kSecond;  ///< For the rest of a head that has begun.
  /// Applies to each 16 KiB of a body or reply, and to the wait for the next HTTP/1.x request.
  Micros idle_timeout = 30 * kSecond;
};

}  // namespace cairn::net::http
