#pragma once
// The server side of a gRPC call on an HTTP/2 exchange: opaque messages in both directions, a
// deadline and a final status. Everything runs on the loop's thread, and nothing blocks.

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "base/common/types.h"
#include "net/grpc/framing.h"
#include "net/http/exchange.h"
#include "net/http/loop.h"

namespace cairn::net::grpc {

struct Status {
  int code = 0;  ///< A gRPC status code; 0 is OK.
  std::string message = {};
};

struct Message {
  std::string bytes = {};
  /// The message counts against the client's window and the server's memory until this handle is
  /// released. While a receiver holds 64 handles, further messages wait.
  std::shared_ptr<void> reservation = {};
};

/// Handles the events of one call for a service. The call keeps its receiver alive until Cancel.
class Receiver {
 public:
  Receiver() = default;
  virtual ~Receiver() = default;
  Receiver(const Receiver&) = delete;
  Receiver& operator=(const Receiver&) = delete;

  virtual void Receive(Message message) = 0;
  /// Reports that the client sends no more messages. The client still waits for responses.
  virtual void ReceiveEnd() = 0;
  /// Reports that the call is over: the service ended it, the client cancelled or disconnected, the
  /// deadline passed, or a message was refused. Called exactly once, as the last event.
  virtual void Cancel() = 0;
};

/// Returns whether the request is a gRPC call. Suitable for http::ServerOptions::is_streamed.
[[nodiscard]] bool IsCall(const http::Request& request);

/// No method runs a callback before it returns. Once the call is over, the methods have no effect.
class Call : public std::enable_shared_from_this<Call> {
 public:
  /// Returns the receiver for a new call, or ends the call and returns null.
  using Service = std::function<std::shared_ptr<Receiver>(const std::shared_ptr<Call>& call)>;

  /// Serves an exchange for which IsCall is true. A message above `max_message_bytes` ends the
  /// call. The server's `max_body_bytes` must be at least that size plus kPrefixBytes.
  static void Serve(http::Loop* loop, const http::ExchangePtr& exchange,
                    std::size_t max_message_bytes, const Service& service);
  /// Public only so that Serve can use std::make_shared.
  Call(http::Loop* loop, http::ExchangePtr exchange, std::size_t max_message_bytes);

  /// The path is "/package.Service/Method", and the headers are the metadata.
  [[nodiscard]] const http::Request& request() const { return exchange_->request(); }

  /// Disables the timeout for the client's first message, as client-streaming calls require.
  void AllowIdleStart() { exchange_->AllowIdleStart(); }

  /// Sends a whole message.
  void Send(std::string message);
  /// Begins a message of `bytes` bytes, whose content follows through Write. A message of 4 GiB or
  /// more ends the call. Requires: the previous message is complete.
  void Begin(std::size_t bytes);
  /// Sends the next chunk of the message. Exceeding the length given to Begin resets the stream.
  void Write(std::string chunk);
  /// See http::Exchange::HasSpareCapacity.
  [[nodiscard]] bool HasSpareCapacity(std::size_t bytes) const {
    return exchange_->HasSpareCapacity(bytes);
  }
  /// Runs `callback` once the client has read most of the output and the server has memory for
  /// `bytes` more. Replaces a pending callback.
  void WhenWritable(std::function<void()> callback, std::size_t bytes = 0);
  /// Sends the status and ends the call. Resets the stream instead if a message is incomplete.
  void End(const Status& status);
  /// Returns the final status code: CANCELLED while the call is open or if the client dropped it.
  [[nodiscard]] int code() const { return code_; }

 private:
  /// Applies the grpc-timeout header. Returns false if that has ended the call.
  bool SetDeadline();
  /// Passes buffered messages to the receiver, up to its limit of unreleased messages.
  void Deliver();
  void Release(std::size_t bytes);
  void Transmit(std::string bytes);
  /// Marks the call as over, and returns its receiver.
  std::shared_ptr<Receiver> Finish();

  http::Loop* const loop_;
  const http::ExchangePtr exchange_;
  Reader reader_;
  std::shared_ptr<Receiver> receiver_;
  http::Loop::Timer timer_;
  std::size_t unreleased_messages_ = 0;
  std::size_t remaining_bytes_ = 0;  // of the outgoing message
  bool end_pending_ = false;         // The body has ended, but the receiver does not know yet.
  bool headers_sent_ = false;
  bool is_finished_ = false;
  int code_ = 1;
};

}  // namespace cairn::net::grpc
