#pragma once
// The interface of one HTTP version on one connection, and its two implementations (http1.cc and
// http2.cc). A protocol consumes and produces bytes, and never touches the socket.

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "base/common/types.h"
#include "net/http/stream.h"

namespace cairn::net::http {

/// Limits on the time and bytes for which the server discards input after its last reply.
inline constexpr Micros kLingerTime = 2 * kSecond;
inline constexpr std::size_t kMaxDiscardedBytes = std::size_t{16} << 20;

class Protocol {
 public:
  Protocol() = default;
  virtual ~Protocol() = default;
  Protocol(const Protocol&) = delete;
  Protocol& operator=(const Protocol&) = delete;

  virtual void Receive(std::string_view bytes) = 0;
  /// Reports that the client sends no more bytes.
  virtual void ReceiveEnd() = 0;
  [[nodiscard]] virtual bool wants_bytes() const = 0;
  /// Appends output until none is left or `out` holds about `target_bytes`.
  virtual void Produce(std::size_t target_bytes, std::string* out) = 0;
  /// Returns whether the connection should close once the produced bytes are sent.
  [[nodiscard]] virtual bool finished() const = 0;
  /// Ends the requests, or the connection, whose input is overdue.
  virtual void CheckTimeouts(Micros now) = 0;
  /// Aborts the replies that the client has not read since `since`, for as long as the replies of
  /// all connections use more than `keep_bytes`.
  virtual void DropUnreadReplies(Micros since, std::size_t keep_bytes) = 0;
  /// Accepts no new request, and finishes once the open requests have ended.
  virtual void Drain() = 0;
  /// Like Drain, but a request that is already in flight is either served or safe to retry.
  virtual void AnnounceClose() { Drain(); }
};

/// Returns HTTP/1.0 and HTTP/1.1 (RFC 9112), parsed by Boost.Beast. Pipelined requests are served
/// in order. `client` must outlive the protocol.
[[nodiscard]] std::unique_ptr<Protocol> NewHttp1(ClientContext* client);

/// Returns HTTP/2 (RFC 9113), framed by nghttp2. An error in one stream ends only that stream.
/// `client` must outlive the protocol.
[[nodiscard]] std::unique_ptr<Protocol> NewHttp2(ClientContext* client);

}  // namespace cairn::net::http
