#pragma once
// One request and the way back to its client, over either version of HTTP.
//
// Every call and every callback happens on the loop's thread. No call waits, and no call runs a
// callback before it returns. The server writes to the socket at the end of the loop's turn. Once an
// exchange is no longer open, calls have no effect and the server drops its callbacks, so they may
// own whatever owns the exchange.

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
  /// False after Send, End or Abort, and when the client has gone.
  [[nodiscard]] virtual bool open() const = 0;
  /// `gone` runs once if the exchange ends without Send, End or Abort: the client has closed the
  /// connection or reset the stream, it has exceeded a limit, or the server stops. A reply to HEAD
  /// also ends this way after Begin.
  virtual void OnGone(std::function<void()> gone) = 0;

  /// For a streamed body (ServerOptions::streams); the handler calls it before it returns. `take`
  /// gets each piece as it arrives. The last one may be empty.
  virtual void OnBody(std::function<void(std::string_view piece, bool last)> take) = 0;
  /// Lets the client send so many more bytes. Bytes of a streamed body count as the server's memory
  /// until they are released or the exchange is over, so a call with one message need not release
  /// any. At most `most_body_bytes` are unreleased. The server ends an exchange whose unfinished
  /// body has had no first byte, or unreleased bytes and neither a Release nor progress, for `patience`.
  virtual void Release(std::size_t bytes) = 0;
  /// Lets the first byte of a streamed body come at any time.
  virtual void AllowIdleStart() = 0;

  /// Sends a whole reply. If its body is empty, HTTP/2 sends one frame (gRPC's "trailers only").
  virtual void Send(Reply reply) = 0;
  /// Sends the head of a reply of unknown length; `reply.body` is the first piece.
  virtual void Begin(Reply reply) = 0;
  /// Sends a piece after Begin. It always accepts the piece; a handler with many asks for room.
  virtual void Write(std::string piece) = 0;
  /// Ends the reply after Begin. HTTP/1.0 has no trailers.
  virtual void End(Headers trailers) = 0;
  /// Breaks the reply off: resets the HTTP/2 stream, or closes the HTTP/1.x connection.
  virtual void Abort() = 0;

  /// Whether the client has read all but 64 KiB of what was written.
  [[nodiscard]] virtual bool HasRoom() const = 0;
  /// Runs `then` once HasRoom holds and the server has reserved memory for `bytes` more, in the order
  /// of asking. Up to 64 KiB never wait for other exchanges. Ask before the work that yields a large
  /// piece, also before Begin or Send. The reservation lasts until the next bytes are written or the
  /// next call of WhenRoom, which also replaces a callback that still waits.
  virtual void WhenRoom(std::size_t bytes, std::function<void()> then) = 0;
};

using ExchangePtr = std::shared_ptr<Exchange>;

}  // namespace cairn::net::http
