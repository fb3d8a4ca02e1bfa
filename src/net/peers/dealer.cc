#include "net/peers/dealer.h"

#include <algorithm>
#include <cstdint>
#include <new>
#include <utility>

namespace cairn::net {
namespace {

// Only echoes and refusals come back.
constexpr std::int64_t kMaxDealerReplyBytes = 4096;
// ZeroMQ adds jitter of up to the same amount. A restarted node should be found quickly.
constexpr int kPeerReconnectIntervalMs = 35;
constexpr int kPeerConnectTimeoutMs = 2000;
// libzmq 4.3 aborts if a connection fails just as it drops a half-sent multipart message. Without a
// linger time that is likely, because both ends often close together.
constexpr int kDealerLingerMs = 100;

}  // namespace

/// Stored before the bytes of a frame.
struct QueuedBytes::Allocation {
  Count count;
  std::size_t bytes;
};

void QueuedBytes::Release(void* /*data*/, void* allocation) {
  auto* const released = static_cast<Allocation*>(allocation);
  *released->count -= released->bytes;
  released->~Allocation();
  ::operator delete(released);
}

Allocate QueuedBytes::InFrame(zmq::message_t& frame) {
  return [this, &frame](std::size_t bytes) -> std::uint8_t* {
    void* const memory = ::operator new(sizeof(Allocation) + bytes, std::nothrow);
    if (memory == nullptr) {
      return nullptr;
    }
    auto* const allocation = new (memory) Allocation{count_, bytes};
    auto* const data = reinterpret_cast<std::uint8_t*>(allocation + 1);
    *count_ += bytes;
    try {
      frame.rebuild(data, bytes, &Release, allocation);
    } catch (const zmq::error_t&) {
      Release(data, allocation);
      return nullptr;
    }
    return data;
  };
}

Dealer::Dealer(SocketSet* sockets, std::string address)
    : socket_(sockets, zmq::socket_type::dealer,
              ZMQ_EVENT_CONNECTED | ZMQ_EVENT_HANDSHAKE_SUCCEEDED | ZMQ_EVENT_DISCONNECTED),
      address_(std::move(address)) {}

Result<std::unique_ptr<Dealer>> Dealer::Open(SocketSet* sockets, const std::string& address,
                                             std::uint16_t port,
                                             const std::optional<DialKeys>& keys) {
  try {
    std::unique_ptr<Dealer> dealer(new Dealer(sockets, address));
    // No routing id is set, so that a restarted node is never mistaken for its dead connection.
    zmq::socket_t& socket = dealer->socket_.get();
    socket.set(zmq::sockopt::sndhwm, 0);  // the outbox counts bytes
    socket.set(zmq::sockopt::immediate, true);
    socket.set(zmq::sockopt::linger, kDealerLingerMs);
    socket.set(zmq::sockopt::maxmsgsize, kMaxDealerReplyBytes);
    socket.set(zmq::sockopt::reconnect_ivl, kPeerReconnectIntervalMs);
    socket.set(zmq::sockopt::connect_timeout, kPeerConnectTimeoutMs);
    if (keys) {
      SetDialKeys(socket, *keys);
    }
    // With a source address, ZeroMQ sets SO_REUSEADDR. A local node can then still listen on its
    // port, even if the kernel has chosen that port for this connection.
    // For any source but "*", it lists the interfaces, and aborts if the system lacks netlink.
    const bool ipv6 = address.find(':') != std::string::npos;
    socket.set(zmq::sockopt::ipv6, ipv6);
    socket.connect("tcp://[*]:0;" + (ipv6 ? "[" + address + "]" : address) + ":" +
                   std::to_string(port));
    return dealer;
  } catch (const zmq::error_t& error) {
    return Status::Other(error.what());
  }
}

bool Dealer::IsOutdated(HostLookup* host) const {
  const Result<std::string> address = host->Address({}, fd_ >= 0 ? address_ : "");
  return address.ok() && address.value() != address_;
}

void Dealer::Poll() {
  while (const std::optional<ConnectionEvent> event = socket_.NextEvent()) {
    if (event->kind == ZMQ_EVENT_CONNECTED) {
      fd_ = static_cast<int>(event->value);
    } else if (state_ == State::kConnecting) {
      const bool opened = event->kind == ZMQ_EVENT_HANDSHAKE_SUCCEEDED && (!check_ || check_(fd_));
      state_ = opened ? State::kOpen : State::kRefused;
    } else if (state_ == State::kOpen) {
      state_ = State::kEnded;
    }
  }
}

std::size_t Dealer::pending_bytes() const {
  return std::max(queued_.count(), credit_.unconfirmed());
}

}  // namespace cairn::net
