#pragma once
// One HTTP request and its reply, as a handler sees them, for both HTTP/1.x and HTTP/2.
//
// All methods and callbacks run on the loop's thread. No method blocks, or runs a callback before
// it returns. The server writes to the socket at the end of the loop's turn. Once an exchange is no
// longer open, its methods have no effect and the server drops its callbacks, so a callback may own
// the object that owns the exchange.

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "net/http/message.h"

namespace cairn::net::http {

class Exchange {
 public:
  Exchange() = default;
  virtual ~Exchange() = default;
  Exchange(const Exchange&) = delete;
  Exchange& operator=(const Exchange&) = delete;

  [[nodiscard]] virtual const Request& request() const = 0;
  /// Returns false after Send, End or Abort, and once the client has disconnected.
  [[nodiscard]] virtual bool open() const = 0;
  /// Sets a callback that runs once if the exchange ends without Send, End or Abort: the client
  /// closed the connection, reset the stream or exceeded a limit, or the server is stopping. A
  /// reply to HEAD also ends this way after Begin.
  virtual void OnCancel(std::function<void()> callback) = 0;

  /// Sets the callback that gets each chunk of a streamed body (ServerOptions::is_streamed). The
  /// last chunk may be empty. The handler must call this before it returns.
  virtual void OnBody(std::function<void(std::string_view chunk, bool last)> callback) = 0;
  /// Lets the client send `bytes` more. A streamed body counts against the server's memory until it
  /// is released or the exchange ends, so a call with one message need not release anything. At
  /// most `max_body_bytes` can be unreleased. An unfinished body times out after `idle_timeout`
  /// without a first byte, or with unreleased bytes and neither a Release nor progress.
  virtual void Release(std::size_t bytes) = 0;
  /// Disables the timeout for the first byte of a streamed body.
  virtual void AllowIdleStart() = 0;

  /// Sends a whole reply. If its body is empty, HTTP/2 sends one frame (gRPC's "trailers only").
  virtual void Send(Reply reply) = 0;
  /// Sends the head of a reply of unknown length; `reply.body` is the first chunk.
  virtual void Begin(Reply reply) = 0;
  /// Sends a chunk after Begin. Buffers without limit, so use WhenWritable for backpressure.
  virtual void Write(std::string chunk) = 0;
  /// Ends the reply after Begin. HTTP/1.0 has no trailers.
  virtual void End(Headers trailers) = 0;
  /// Aborts the reply: resets the HTTP/2 stream, or closes the HTTP/1.x connection.
  virtual void Abort() = 0;

  /// Returns whether the exchange is open and less than 64 KiB of its output is unsent.
  [[nodiscard]] virtual bool IsWritable() const = 0;
  /// Returns whether `bytes` may be written now without a reservation, because less than 1 MiB is
  /// unsent and the server has plenty of memory.
  [[nodiscard]] virtual bool HasSpareCapacity(std::size_t bytes) const = 0;
  /// Runs `callback` once IsWritable is true and the server has reserved memory for `bytes` more.
  /// Reservations are granted in order, but up to 64 KiB never wait for other exchanges. Call this
  /// before producing a large chunk, even before Begin or Send. The reservation lasts until the
  /// next write or the next WhenWritable, which also replaces a pending callback.
  virtual void WhenWritable(std::size_t bytes, std::function<void()> callback) = 0;
};

using ExchangePtr = std::shared_ptr<Exchange>;

}  // namespace cairn::net::http
