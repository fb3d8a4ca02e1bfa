#pragma once
// Helpers for cppzmq's sockets: their creation with cairn's options, a watch on their connections,
// and sends and receives that never block or throw, and return false if they did nothing.

#include <cstdint>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>
#include <zmq.hpp>

#include "base/common/status.h"
#include "net/codec/wire.h"
#include "net/wire/endpoint.h"
#include "net/wire/tcp.h"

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

/// Reports why a DEALER's connection is refused, and whether it is slow or dead. ZeroMQ shows only whole
/// messages, so progress is read from the kernel's counters. Thread-safe.
class ConnectionWatch {
 public:
  /// Watches a socket that has not connected yet. Stop the socket's monitor before you destroy the
  /// watch: an event without a receiver blocks ZeroMQ's thread. Throws zmq::error_t.
  ConnectionWatch(zmq::context_t& context, zmq::socket_t& socket);

  enum class Refusal : std::uint8_t {
    kNone,
    kOwnKey,     ///< The other side does not know this one's key, or wants one.
    kServerKey,  ///< The other side has another key than the expected one.
    kNoKeys,     ///< The other side has no keys, and this one has.
    kOtherUser,  ///< HasLocalOwner has found another owner, or can't identify the owner.
  };
  /// Returns true if the newest connection passes CheckLocalUser with these `paths`. Call
  /// it for each frame, because ZeroMQ reconnects by itself. A true result needs no second look-up.
  [[nodiscard]] bool HasLocalOwner(const std::vector<std::string>& paths);
  /// Returns and forgets the latest refusal. A successful handshake also erases it.
  [[nodiscard]] Refusal TakeRefusal();
  /// Returns when the handshake or a transfer last advanced, by the monotonic clock, or 0 if it has not.
  /// Pings do not count. Returns nothing while the connection is refused or lost.
  [[nodiscard]] std::optional<Micros> ProgressAt();
  /// Ends a connection that has been silent for 3.5 s; ZeroMQ then reconnects. Call it twice a second.
  /// Without TCP counters, it enables TCP's timeouts instead.
  void Tick();

 private:
  void ReadEvents();
  void Poll();

  std::mutex mutex_;
  zmq::socket_t events_;
  Refusal refusal_ = Refusal::kNone;
  int fd_ = -1;  // ZeroMQ owns it.
  bool is_open_ = false;
  bool has_local_owner_ = false;
  TcpCounters counted_;  // at the last progress or tick
  std::optional<Micros> progress_at_ = 0;
  int silent_ticks_ = 0;
};

/// A DEALER that connects to `host`:`port` in the background, retries until it succeeds, and accepts
/// messages only while the connection is up. It retries at growing intervals, because a thousand clients
/// may miss the same node. ZeroMQ does not retry if the other side speaks another mechanism (has keys, or
/// has none), or says that it refuses this one's key; `watch`, if given, then tells why.
[[nodiscard]] Result<zmq::socket_t> MakeDealer(zmq::context_t& context, const SocketBounds& bounds,
                                               const std::string& host, std::uint16_t port,
                                               const std::optional<DialKeys>& keys = std::nullopt,
                                               std::optional<ConnectionWatch>* watch = nullptr);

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
