#include "net/wire/zmq_io.h"

#include <fcntl.h>
#include <sys/socket.h>

#include <atomic>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <utility>

#include "base/common/check.h"
#include "base/system/clock.h"
#include "base/system/file.h"
#include "net/wire/endpoint.h"
#include "net/wire/local_user.h"

namespace cairn::net {
namespace {

// Milliseconds; ZeroMQ adds a random time to each reconnect interval.
constexpr int kReconnect = 50;
constexpr int kReconnectMax = 500;
constexpr int kConnectTimeout = 2000;
// Milliseconds. TCP alone takes minutes to notice a cut cable.
constexpr int kHeartbeat = 1000;
constexpr int kMostSilentTicks = 7;
// The kernel of a stopped node still accepts connections, so that is progress only on a distant line.
constexpr Micros kDistantRoundTrip = 100'000;

void SetCommon(zmq::socket_t& socket, const SocketBounds& bounds, const std::string& host) {
  socket.set(zmq::sockopt::linger, 0);
  socket.set(zmq::sockopt::sndhwm, bounds.send_queue);
  // A full receive queue stops a connection's input, and libzmq 4.3.4 runs into an assertion if a
  // stopped connection ends. So the queue is unlimited, and the owner of the socket must read what
  // comes.
  socket.set(zmq::sockopt::rcvhwm, 0);
  socket.set(zmq::sockopt::maxmsgsize, static_cast<std::int64_t>(bounds.max_frame_bytes));
  socket.set(zmq::sockopt::handshake_ivl, kHandshakeMillis);
  socket.set(zmq::sockopt::heartbeat_ivl, kHeartbeat);
  // ZeroMQ's timeout would cut a slow frame. ConnectionWatch::Tick replaces it.
  socket.set(zmq::sockopt::heartbeat_timeout, 0);
  if (host.find(':') != std::string::npos) {
    socket.set(zmq::sockopt::ipv6, true);
  }
}

}  // namespace

void SetDialKeys(zmq::socket_t& socket, const DialKeys& keys) {
  socket.set(zmq::sockopt::curve_serverkey, zmq::buffer(keys.server.bytes));
  socket.set(zmq::sockopt::curve_publickey, zmq::buffer(keys.own.public_key.bytes));
  socket.set(zmq::sockopt::curve_secretkey, zmq::buffer(keys.own.secret.bytes));
}

zmq::socket_t MonitorOf(zmq::context_t& context, zmq::socket_t& socket, int events) {
  // ZeroMQ frees the name of a closed monitor later, so no name is used twice.
  static std::atomic<std::uint64_t> monitors = 0;
  const std::string name = "inproc://monitor-" + std::to_string(++monitors);
  zmq::socket_t monitor(context, zmq::socket_type::pair);
  monitor.set(zmq::sockopt::rcvhwm, 0);  // a full queue would block ZeroMQ's thread
  if (zmq_socket_monitor(socket.handle(), name.c_str(), events) != 0) {
    throw zmq::error_t();
  }
  monitor.connect(name);
  return monitor;
}

std::optional<ConnectionEvent> EventIn(const zmq::message_t& frame) {
  ConnectionEvent event;
  if (frame.size() != sizeof event.kind + sizeof event.value || !frame.more()) {
    return std::nullopt;
  }
  const auto* bytes = static_cast<const char*>(frame.data());
  std::memcpy(&event.kind, bytes, sizeof event.kind);
  std::memcpy(&event.value, bytes + sizeof event.kind, sizeof event.value);
  return event;
}

Result<zmq::socket_t> MakeDealer(zmq::context_t& context, const SocketBounds& bounds,
                                 const std::string& host, std::uint16_t port,
                                 const std::optional<DialKeys>& keys,
                                 std::optional<ConnectionWatch>* watch) {
  const std::string endpoint = Endpoint(host, port);
  try {
    zmq::socket_t socket(context, zmq::socket_type::dealer);
    SetCommon(socket, bounds, host);
    if (keys) {
      SetDialKeys(socket, *keys);
    }
    // Without this option messages for a peer that is down are queued until it returns.
    socket.set(zmq::sockopt::immediate, true);
    socket.set(zmq::sockopt::reconnect_ivl, kReconnect);
    socket.set(zmq::sockopt::reconnect_ivl_max, kReconnectMax);
    socket.set(zmq::sockopt::connect_timeout, kConnectTimeout);
    if (watch != nullptr) {
      watch->emplace(context, socket);
    }
    socket.connect(endpoint);
    return socket;
  } catch (const zmq::error_t& error) {
    return Status::Other("can't connect to " + endpoint + ": " + error.what() +
                         "; compare the address in the cluster file");
  }
}

ConnectionWatch::ConnectionWatch(zmq::context_t& context, zmq::socket_t& socket)
    : events_(MonitorOf(context, socket,
                        ZMQ_EVENT_HANDSHAKE_FAILED_AUTH | ZMQ_EVENT_HANDSHAKE_FAILED_PROTOCOL |
                            ZMQ_EVENT_CONNECTED | ZMQ_EVENT_HANDSHAKE_SUCCEEDED |
                            ZMQ_EVENT_DISCONNECTED | ZMQ_EVENT_CLOSED)) {}

void ConnectionWatch::ReadEvents() {
  zmq::message_t frame;
  while (TryReceive(events_, frame)) {
    const Micros now = system::MonotonicNow();
    const auto [kind, value] = EventIn(frame).value_or(ConnectionEvent{});
    if (kind == ZMQ_EVENT_CONNECTED) {
      fd_ = static_cast<int>(value);
      has_local_owner_ = false;
      counted_ = {};
      progress_at_ = CountersOf(fd_).round_trip > kDistantRoundTrip ? now : 0;
    } else if (kind == ZMQ_EVENT_HANDSHAKE_SUCCEEDED) {
      is_open_ = true;
      refusal_ = Refusal::kNone;
      progress_at_ = now;
    } else if (kind == ZMQ_EVENT_DISCONNECTED || kind == ZMQ_EVENT_CLOSED) {
      fd_ = -1;
      is_open_ = false;
      progress_at_.reset();
    } else if (kind == ZMQ_EVENT_HANDSHAKE_FAILED_AUTH) {
      constexpr std::uint32_t kUnknownKey = 400;
      refusal_ = value == kUnknownKey ? Refusal::kOwnKey : Refusal::kServerKey;
    } else if (value == ZMQ_PROTOCOL_ERROR_ZMTP_MECHANISM_MISMATCH) {
      refusal_ = Refusal::kNoKeys;
    }
  }
}

void ConnectionWatch::Poll() {
  ReadEvents();
  const TcpCounters counters = CountersOf(fd_);
  if (counters.received >= counted_.received + (is_open_ ? kProgressBytes : 1) ||
      counters.acknowledged >= counted_.acknowledged + kProgressBytes) {
    counted_ = counters;
    progress_at_ = system::MonotonicNow();
    silent_ticks_ = 0;
  }
}

bool ConnectionWatch::HasLocalOwner(const std::vector<std::string>& paths) {
  const std::lock_guard lock(mutex_);
  ReadEvents();
  if (fd_ >= 0 && !has_local_owner_) {
    const Status owner = CheckLocalUser(fd_, paths);
    has_local_owner_ = owner.ok();
    if (owner.code() == Code::kDenied) {
      refusal_ = Refusal::kOtherUser;
    }
  }
  return has_local_owner_;
}

ConnectionWatch::Refusal ConnectionWatch::TakeRefusal() {
  const std::lock_guard lock(mutex_);
  Poll();
  return std::exchange(refusal_, Refusal::kNone);
}

std::optional<Micros> ConnectionWatch::ProgressAt() {
  const std::lock_guard lock(mutex_);
  Poll();
  return progress_at_;
}

void ConnectionWatch::Tick() {
  const std::lock_guard lock(mutex_);
  // ZeroMQ reports a disconnect before it closes the descriptor. So unless Poll finds that event, this is
  // a duplicate of the connection, and of no other file.
  const system::FileDescriptor silent(
      ++silent_ticks_ >= kMostSilentTicks ? ::fcntl(fd_, F_DUPFD_CLOEXEC, 0) : -1);
  Poll();
  const TcpCounters before = std::exchange(counted_, CountersOf(fd_));
  if (!is_open_ || counted_.received != before.received) {
    silent_ticks_ = 0;
  } else if (silent_ticks_ >= kMostSilentTicks && counted_.received == 0) {
    // Not even the handshake was counted, so this system has no counters. TCP's timeouts must do.
    TuneConnection(silent.get());
    silent_ticks_ = 0;
  } else if (silent_ticks_ >= kMostSilentTicks) {
    (void)::shutdown(silent.get(), SHUT_RDWR);
  }
}

bool TrySend(zmq::socket_t& socket, zmq::message_t& frame, bool more) {
  const int flags = ZMQ_DONTWAIT | (more ? ZMQ_SNDMORE : 0);
  return zmq_msg_send(frame.handle(), socket.handle(), flags) >= 0;
}

bool TryReceive(zmq::socket_t& socket, zmq::message_t& frame) {
  while (zmq_msg_recv(frame.handle(), socket.handle(), ZMQ_DONTWAIT) < 0) {
    if (errno == EAGAIN) {
      return false;
    }
    CAIRN_CHECK(errno == EINTR, "a socket is received from while it is open");
  }
  return true;
}

SocketEvents EventsOf(zmq::socket_t& socket) {
  int events = 0;
  std::size_t size = sizeof events;
  while (zmq_getsockopt(socket.handle(), ZMQ_EVENTS, &events, &size) != 0) {
    CAIRN_CHECK(errno == EINTR, "a socket is asked while it is open");
  }
  return {.can_send = (events & ZMQ_POLLOUT) != 0, .can_receive = (events & ZMQ_POLLIN) != 0};
}

int DescriptorOf(zmq::socket_t& socket) {
  int descriptor = -1;
  std::size_t size = sizeof descriptor;
  const int got = zmq_getsockopt(socket.handle(), ZMQ_FD, &descriptor, &size);
  CAIRN_CHECK(got == 0, "an open socket has a descriptor");
  return descriptor;
}

std::string_view View(const zmq::message_t& frame) {
  return {static_cast<const char*>(frame.data()), frame.size()};
}

Allocate InFrame(zmq::message_t& frame) {
  return [&frame](std::size_t bytes) -> std::uint8_t* {
    try {
      frame.rebuild(bytes);
    } catch (const zmq::error_t&) {
      return nullptr;
    }
    return static_cast<std::uint8_t*>(frame.data());
  };
}

}  // namespace cairn::net
