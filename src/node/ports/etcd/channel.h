#pragma once
// Channel hides whether a call of etcd's API arrived over gRPC (grpc_server.h) or over HTTP with
// JSON (gateway.h). All functions run on the port's thread, and none blocks.

#include <google/protobuf/message.h>

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "api/permission.h"
#include "net/grpc/call.h"
#include "node/ports/etcd/rpc_status.h"

namespace cairn::ports::etcd {

using Message = google::protobuf::Message;

/// An unparsed request; see Channel::Parse.
using RawRequest = net::grpc::Message;
/// Handles the requests of one call, over either transport.
using Receiver = net::grpc::Receiver;

/// A chunk that many channels send. The first channel of each transport stores its encoding here.
struct SharedChunk {
  explicit SharedChunk(std::unique_ptr<const Message> content)
      : message(std::move(content)), bytes(message->ByteSizeLong()) {}

  std::unique_ptr<const Message> message;
  std::size_t bytes;
  std::string wire;
  std::string json;
};

/// Sends the responses of one call. After the call has ended, the functions have no effect.
class Channel {
 public:
  struct Context {
    std::shared_ptr<const api::Caller> caller = {};  ///< Null if the client is anonymous.
    bool needs_leader = false;                       ///< The client has set `hasleader`.
    bool has_deadline = false;                       ///< The client has set `grpc-timeout`.
    bool is_gateway = false;                         ///< The transport is HTTP with JSON.
    bool has_certificate = false;      ///< The connection has a verified client certificate.
    const void* connection = nullptr;  ///< As in net::http::Request.
    std::size_t body_bytes = 0;        ///< Size of the request body that the gateway holds.
    std::shared_ptr<void> stream_permit = nullptr;  ///< From StreamLimiter; only for streams.
    std::string token = {};  ///< The token that has identified `caller`, if any.
  };
  /// Runs in a later turn, once the client can accept more data; never if the call ends first.
  using CapacityCallback = std::function<void()>;

  explicit Channel(Context context) : context_(std::move(context)) {}
  virtual ~Channel() = default;
  Channel(const Channel&) = delete;
  Channel& operator=(const Channel&) = delete;

  [[nodiscard]] const Context& context() const { return context_; }

  /// Parses a request. Returns kInvalidArgument if it is malformed or has too many fields.
  virtual RpcStatus Parse(const RawRequest& request, Message* message) const = 0;

  /// Sends a whole message.
  virtual void Send(const Message& message) = 0;

  // To send a message in chunks, call BeginMessage, AddChunk any number of times, and EndMessage.
  // No other message may be sent in between.
  /// Begins the outermost message if `field` is null, and otherwise a nested one. `bytes` is its
  /// size in Protobuf encoding, the sum of ByteSizeLong over its chunks. The gateway ignores it.
  virtual void BeginMessage(std::size_t bytes, const google::protobuf::FieldDescriptor* field) = 0;
  /// Appends the fields of `chunk`, which must have the type of the open message. The elements of a
  /// repeated field must be added consecutively.
  virtual void AddChunk(const Message& chunk) = 0;
  virtual void AddSharedChunk(SharedChunk* chunk) = 0;
  virtual void EndMessage() = 0;

  /// Returns whether about `bytes` can be sent now, without AwaitCapacity.
  [[nodiscard]] virtual bool HasSpareCapacity(std::size_t bytes) const = 0;
  /// Runs `callback` when about `bytes` more can be sent (net::http::Exchange::WhenWritable), in
  /// place of any pending callback. Senders wait for this before they fetch or build more data.
  virtual void AwaitCapacity(std::size_t bytes, CapacityCallback callback) = 0;
  /// Ends the call. An unfinished message is cut off, so that the client sees an error.
  virtual void End(const RpcStatus& status) = 0;

 private:
  const Context context_;
};

}  // namespace cairn::ports::etcd
