#include "net/peers/socket_set.h"

#include <sys/epoll.h>
#include <unistd.h>

#include <array>
#include <string>
#include <utility>

namespace cairn::net {
namespace {

// A node in a cluster of nine normally polls 35 sockets.
constexpr int kMaxSignalsPerPoll = 64;
// The kernel ends a connection whose data stays unacknowledged this long. The default is 15 min.
constexpr int kPeerAckTimeoutMs = 5000;
// The idle time before the kernel's first keep-alive probe, and the interval between probes.
constexpr int kPeerKeepAliveSeconds = 2;

// No socket has ZMTP heartbeats or a limit on its receive queue. libzmq 4.3 hits an assertion if a
// connection's input has stopped, the connection fails, and then a heartbeat is due. A heartbeat
// also waits behind a large frame, and would end a slow connection that is making progress.
zmq::socket_t NewTcpSocket(zmq::context_t& context, zmq::socket_type type) {
  zmq::socket_t socket(context, type);
  socket.set(zmq::sockopt::linger, 0);
  socket.set(zmq::sockopt::rcvhwm, 0);
  socket.set(zmq::sockopt::handshake_ivl, kHandshakeMillis);
  socket.set(zmq::sockopt::tcp_maxrt, kPeerAckTimeoutMs);
  socket.set(zmq::sockopt::tcp_keepalive, 1);
  socket.set(zmq::sockopt::tcp_keepalive_idle, kPeerKeepAliveSeconds);
  socket.set(zmq::sockopt::tcp_keepalive_intvl, kPeerKeepAliveSeconds);
  return socket;
}

}  // namespace

Result<std::unique_ptr<SocketSet>> SocketSet::Open() {
  try {
    return std::unique_ptr<SocketSet>(new SocketSet());
  } catch (const zmq::error_t& error) {
    return Status::Other(std::string("can't start ZeroMQ: ") + error.what() +
                         "; too many files may be open");
  }
}

SocketSet::SocketSet() : epoll_(::epoll_create1(EPOLL_CLOEXEC)) {
  if (epoll_ < 0) {
    throw zmq::error_t();
  }
}

SocketSet::~SocketSet() { ::close(epoll_); }

void SocketSet::Poll() const {
  std::array<epoll_event, kMaxSignalsPerPoll> signals;
  const int count = ::epoll_wait(epoll_, signals.data(), kMaxSignalsPerPoll, 0);
  for (int i = 0; i < count; ++i) {
    static_cast<PolledSocket*>(signals[static_cast<std::size_t>(i)].data.ptr)->signalled_ = true;
  }
}

PolledSocket::PolledSocket(SocketSet* set, zmq::socket_t socket)
    : set_(set), socket_(std::move(socket)) {
  epoll_event event{};
  event.events = EPOLLIN;
  event.data.ptr = this;
  if (::epoll_ctl(set_->descriptor(), EPOLL_CTL_ADD, DescriptorOf(socket_), &event) != 0) {
    throw zmq::error_t();
  }
}

// ZeroMQ closes the descriptor later, in a thread of its own.
PolledSocket::~PolledSocket() {
  (void)::epoll_ctl(set_->descriptor(), EPOLL_CTL_DEL, DescriptorOf(socket_), nullptr);
}

bool PolledSocket::Receive(zmq::message_t& frame) {
  signalled_ = MayReceive() && TryReceive(socket_, frame);
  sent_ = false;
  return signalled_;
}

bool PolledSocket::Send(zmq::message_t& frame, bool more) {
  sent_ = true;
  return TrySend(socket_, frame, more);
}

MonitoredSocket::MonitoredSocket(SocketSet* set, zmq::socket_type type, int events)
    : PolledSocket(set, NewTcpSocket(set->context(), type)),
      events_(set, MonitorOf(set->context(), get(), events)) {}

// Stops the monitor, or ZeroMQ's thread would block forever on an event without a receiver.
MonitoredSocket::~MonitoredSocket() { (void)zmq_socket_monitor(get().handle(), nullptr, 0); }

std::optional<ConnectionEvent> MonitoredSocket::NextEvent() {
  zmq::message_t frame;
  while (events_.Receive(frame)) {
    if (const std::optional<ConnectionEvent> event = EventIn(frame)) {
      return event;
    }
  }
  return std::nullopt;
}

}  // namespace cairn::net
