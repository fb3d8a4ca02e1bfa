#pragma once
// One call of etcd's API, whichever transport carries it: gRPC (remote_api.h) or HTTP with JSON
// (gateway.h). Everything here runs on the thread of the port, and nothing waits.

#include <google/protobuf/message.h>

#include <cstddef>
#include <functional>
#include <memory>
#include <utility>

#include "api/permission.h"
#include "net/grpc/call.h"
#include "node/door/etcd/refusal.h"

namespace cairn::door::etcd {

using Message = google::protobuf::Message;

/// A request as the client has sent it; Channel::Parse reads it.
using Incoming = net::grpc::Message;
/// Serves one call, also one of the gateway.
using Receiver = net::grpc::Receiver;

/// The way back to a client. After the call has ended, its functions have no effect.
class Channel {
 public:
  struct Context {
    std::shared_ptr<const api::Caller> caller = {};  ///< Null: the cluster has no keys.
    bool needs_leader = false;                       ///< The client has set `hasleader`.
    bool has_deadline = false;         ///< The client has set `grpc-timeout`, which ends the call.
    bool is_gateway = false;           ///< The transport is HTTP with JSON.
    const void* connection = nullptr;  ///< As in net::http::Request.
    std::size_t body_bytes = 0;        ///< That the gateway holds during the call.
    std::shared_ptr<void> share = nullptr;  ///< From OpenStreams, if the call is a stream.
  };
  /// Runs in a later turn, once the client can take more. It never runs if the call ends first.
  using Room = std::function<void()>;

  explicit Channel(Context context) : context_(std::move(context)) {}
  virtual ~Channel() = default;
  Channel(const Channel&) = delete;
  Channel& operator=(const Channel&) = delete;

  [[nodiscard]] const Context& context() const { return context_; }

  /// Parses a request, within the bounds on its fields.
  virtual Refusal Parse(const Incoming& request, Message* message) const = 0;

  /// Sends a whole message.
  virtual void Send(const Message& message) = 0;

  // A message in pieces: Open, any number of Add, Close. No other message may come in between.
  /// Begins a message whose Protobuf encoding has `bytes` bytes: the sum of ByteSizeLong of its pieces.
  /// With a field, begins a message within the open one. The gateway does not need `bytes`.
  virtual void Open(std::size_t bytes, const google::protobuf::FieldDescriptor* field) = 0;
  /// Adds the fields of a piece, which has the type of the open message. The elements of a repeated
  /// field follow each other without another field between them.
  virtual void Add(const Message& piece) = 0;
  virtual void Close() = 0;

  /// Flow control: a sender waits for this before it fetches or builds about `bytes` more
  /// (net::http::Exchange::WhenRoom). It replaces an earlier function.
  virtual void AwaitRoom(std::size_t bytes, Room then) = 0;
  /// Ends the call with a status. A message that is still open is cut off, so that the client fails.
  virtual void End(const Refusal& status) = 0;

 private:
  const Context context_;
};

}  // namespace cairn::door::etcd
