#pragma once
// A call over gRPC, on an HTTP/2 exchange: messages as bytes in both directions, a deadline, and a status
// at the end. Everything happens on the loop's thread, and nothing waits.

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
  int code = 0;  ///< A status code of gRPC; 0 is OK.
  std::string message = {};
};

struct Message {
  std::string bytes = {};
  /// The message counts against the client's window and the server's memory until this is released.
  /// A receiver holds a few dozen at most: further messages wait.
  std::shared_ptr<void> room = {};
};

/// What a service does with one call. The call holds it until Cancel.
class Receiver {
 public:
  Receiver() = default;
  virtual ~Receiver() = default;
  Receiver(const Receiver&) = delete;
  Receiver& operator=(const Receiver&) = delete;

  virtual void Receive(Message message) = 0;
  /// The client sends no more messages. It still waits for some.
  virtual void ReceiveEnd() = 0;
  /// The call is over: the service has ended it, the client has cancelled it or is gone, its deadline has
  /// passed, or a message was refused. This is called exactly once, and nothing follows it.
  virtual void Cancel() = 0;
};

/// Whether the request is a call over gRPC. It suits http::ServerOptions::streams.
[[nodiscard]] bool IsCall(const http::Request& request);

/// No function calls back before it returns. Once the call is over, they have no effect.
class Call : public std::enable_shared_from_this<Call> {
 public:
  /// Returns the receiver of a call, or ends the call and returns null.
  using Service = std::function<std::shared_ptr<Receiver>(const std::shared_ptr<Call>& call)>;

  /// Serves an exchange for which IsCall holds. A message of more than `most_message_bytes` ends the call.
  /// The server's `most_body_bytes` must leave room for such a message and kPrefixBytes.
  static void Serve(http::Loop* loop, const http::ExchangePtr& exchange,
                    std::size_t most_message_bytes, const Service& service);
  /// For Serve.
  Call(http::Loop* loop, http::ExchangePtr exchange, std::size_t most_message_bytes);

  /// The path is "/package.Service/Method", and the headers are the metadata.
  [[nodiscard]] const http::Request& request() const { return exchange_->request(); }

  /// Lets the client's first message come at any time, as it may in a call with many requests.
  void AllowIdleStart() { exchange_->AllowIdleStart(); }

  /// Sends a whole message.
  void Send(std::string_view message);
  /// Begins a message of so many bytes, which follow through Write. A message of 4 GiB or more ends the
  /// call. Requires: the previous message is complete.
  void Begin(std::size_t bytes);
  /// Sends the next piece of the message. A piece beyond the stated length resets the stream.
  void Write(std::string piece);
  /// Runs `then` once the client has read most of what was written, and the server has memory for so many
  /// more bytes. It replaces a function that still waits.
  void WhenRoom(std::function<void()> then, std::size_t bytes = 0);
  /// Sends the status. Within an incomplete message it resets the stream instead.
  void End(const Status& status);
  /// The status code with which the call has ended. CANCELLED until then, and if the client has left it.
  [[nodiscard]] int code() const { return code_; }

 private:
  /// Sets the deadline. False: the call has ended.
  bool TakeTimeout();
  /// Hands the receiver the messages that have arrived, as many as it may hold.
  void Deliver();
  /// The receiver has finished with a message of so many bytes.
  void Release(std::size_t bytes);
  void Transmit(std::string bytes);
  /// Marks the call as over, and returns its receiver.
  std::shared_ptr<Receiver> Finish();

  http::Loop* const loop_;
  const http::ExchangePtr exchange_;
  Reader reader_;
  std::shared_ptr<Receiver> receiver_;
  http::Loop::Timer timer_;
  std::size_t held_ = 0;     // messages that the receiver has not released
  std::size_t missing_ = 0;  // bytes of the message that is being sent
  bool has_last_ = false;    // the body has ended, and the receiver does not know yet
  bool has_begun_ = false;   // the reply
  bool is_over_ = false;
  int code_ = 1;
};

}  // namespace cairn::net::grpc
