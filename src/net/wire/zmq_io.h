#pragma once
// ZeroMQ without exceptions and without blocking: functions that create cppzmq's sockets with the
// options that cairn uses, and sends and receives that return false if they did nothing.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <zmq.hpp>

#include "codec/wire.h"
#include "common/status.h"
#include "net/wire/endpoint.h"

namespace cairn::net {

/// Milliseconds that a handshake may take. Until then a half-open connection takes a descriptor.
inline constexpr int kHandshakeMillis = 5000;

/// Makes the socket a CURVE client. Throws zmq::error_t.
void SetDialKeys(zmq::socket_t& socket, const DialKeys& keys);

/// What has happened to a connection, as zmq_socket_monitor(3) describes it.
struct ConnectionEvent {
  std::uint16_t kind = 0;  ///< ZMQ_EVENT_…
  std::uint32_t value = 0;
};
/// A socket that receives these events of `socket`, which has no connection yet. Throws zmq::error_t.
[[nodiscard]] zmq::socket_t MonitorOf(zmq::context_t& context, zmq::socket_t& socket, int events);
/// The event in a frame of such a socket; nothing for the frame that follows it, with the address.
[[nodiscard]] std::optional<ConnectionEvent> EventIn(const zmq::message_t& frame);

/// Limits for the memory of one socket.
struct SocketBounds {
  int send_queue = 0;               ///< Messages for each connection.
  std::size_t max_frame_bytes = 0;  ///< A connection that sends a larger frame is closed.
};

/// Learns why a DEALER can't get its connection.
class RefusalWatch {
 public:
  /// Watches a socket that has not connected yet.
  RefusalWatch(zmq::context_t& context, zmq::socket_t& socket);

  enum class Refusal : std::uint8_t {
    kNone,
    kOwnKey,     ///< The other side does not know this one's key, or wants one.
    kServerKey,  ///< The other side has another key than the expected one.
    kNoKeys,     ///< The other side has no keys, and this one has.
  };
  /// What has happened since the last call.
  [[nodiscard]] Refusal Look();

 private:
  zmq::socket_t events_;
};

/// A DEALER that connects to `host`:`port` in the background, retries until it succeeds, and accepts
/// messages only while the connection is up. It retries at growing intervals, because a thousand clients
/// may miss the same node. ZeroMQ does not retry if the other side speaks another mechanism (has keys, or
/// has none), or says that it refuses this one's key; `watch`, if given, then tells why.
[[nodiscard]] Result<zmq::socket_t> MakeDealer(zmq::context_t& context, const SocketBounds& bounds,
                                               const std::string& host, std::uint16_t port,
                                               const std::optional<DialKeys>& keys = std::nullopt,
                                               std::optional<RefusalWatch>* watch = nullptr);

/// False if the frame can't be sent now: the connection is down or its queue is full.
[[nodiscard]] bool TrySend(zmq::socket_t& socket, zmq::message_t& frame, bool more = false);
/// False if there is no frame.
[[nodiscard]] bool TryReceive(zmq::socket_t& socket, zmq::message_t& frame);
struct SocketEvents {
  bool can_send = false;     ///< The connection is up and its queue has room.
  bool can_receive = false;  ///< A frame is ready.
};
/// The current state, both fields at the same instant.
[[nodiscard]] SocketEvents EventsOf(zmq::socket_t& socket);

/// A descriptor that becomes readable when something happens to the socket; then the socket must be
/// checked. It never changes. When it is not reliable: socket_readiness.h.
[[nodiscard]] int DescriptorOf(zmq::socket_t& socket);

[[nodiscard]] std::string_view View(const zmq::message_t& frame);
/// Allocates memory in `frame`, which must outlive the returned function.
[[nodiscard]] Allocate InFrame(zmq::message_t& frame);

}  // namespace cairn::net
