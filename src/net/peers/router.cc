#include "net/peers/router.h"

#include <fcntl.h>
#include <unistd.h>

#include <utility>

#include "base/common/return_if_error.h"
#include "net/peers/multipart.h"
#include "net/wire/admission.h"
#include "net/wire/curve.h"
#include "net/wire/local_user.h"
#include "net/wire/tcp.h"

namespace cairn::net {
namespace {

// These bound the work of one call.
constexpr int kMaxEventsPerTick = 1024;
constexpr int kMaxSkippedPartsPerCall = 1024;
constexpr auto kByteCheckInterval = std::chrono::milliseconds(10);
// Applies per connection. Each frame is an echo or a refusal, of a few hundred bytes.
constexpr int kMaxQueuedReplyFrames = 256;

Status RouterError(const zmq::error_t& error) {
  return Status::Other(std::string("can't open a ZeroMQ socket for peer_port: ") + error.what() +
                       "; too many files may be open");
}

}  // namespace

Result<std::unique_ptr<Router>> Router::Open(SocketSet* sockets, const std::string& host,
                                             std::uint16_t port,
                                             std::function<void(const std::string&)> on_drop,
                                             ZapHandler::DeniedCallback on_denied) {
  const Result<int> listen_fd = ListenAt(host, port, "peer_port");
  CAIRN_RETURN_IF_ERROR(listen_fd.status());
  try {
    return std::unique_ptr<Router>(
        new Router(sockets, listen_fd.value(), port, std::move(on_drop), std::move(on_denied)));
  } catch (const zmq::error_t& error) {
    ::close(listen_fd.value());
    return RouterError(error);
  }
}

Router::Router(SocketSet* sockets, int listen_fd, std::uint16_t port,
               std::function<void(const std::string&)> on_drop,
               ZapHandler::DeniedCallback on_denied)
    : sockets_(sockets),
      listen_fd_(listen_fd),
      port_(port),
      on_drop_(std::move(on_drop)),
      on_denied_(std::move(on_denied)),
      handler_(sockets, on_denied_),
      connections_(port) {}

Router::~Router() { ::close(listen_fd_); }

Status Router::SetKeys(const std::optional<Keys>& keys) {
  handler_.SetAdmittedKeys(keys ? std::optional(keys->owners) : std::nullopt);
  if (socket_ && keys.has_value() == secret_.has_value()) {
    connections_.DisconnectRevoked(
        [this](std::string_view each) { return handler_.OwnerOf(each) != 0; });
    return Status::Ok();
  }
  secret_ = keys ? std::optional(keys->own) : std::nullopt;
  return Listen();
}

Status Router::Listen() {
  socket_.reset();
  connections_ = ConnectionTracker(port_);
  handshake_failed_ = skipping_ = false;
  const int duplicate = ::fcntl(listen_fd_, F_DUPFD_CLOEXEC, 0);
  if (duplicate < 0) {
    return RouterError(zmq::error_t());
  }
  try {
    // ROUTER_HANDOVER stays off, because it stops the input of a connection that remains open.
    constexpr int kEvents =
        ZMQ_EVENT_ACCEPTED | ZMQ_EVENT_HANDSHAKE_FAILED_PROTOCOL | ZMQ_EVENT_DISCONNECTED;
    zmq::socket_t& socket = socket_.emplace(sockets_, zmq::socket_type::router, kEvents).get();
    socket.set(zmq::sockopt::sndhwm, kMaxQueuedReplyFrames);
    socket.set(zmq::sockopt::maxmsgsize,
               static_cast<std::int64_t>(kFramePartBytes + (secret_ ? kSealBytes : 0)));
    socket.set(zmq::sockopt::zap_domain, "cairn");
    if (secret_) {
      socket.set(zmq::sockopt::curve_server, true);
      socket.set(zmq::sockopt::curve_secretkey, zmq::buffer(secret_->bytes));
    }
    socket.set(zmq::sockopt::use_fd, duplicate);
    // only a label: the descriptor is already bound
    socket.bind("tcp://*:" + std::to_string(port_));
    return Status::Ok();
  } catch (const zmq::error_t& error) {
    socket_.reset();
    ::close(duplicate);
    return RouterError(error);
  }
}

void Router::Tick(HandshakePolicy policy) {
  if (!socket_ && !Listen().ok()) {
    return;
  }
  // Events come first, so that a connection is tracked before it is admitted and can send a frame.
  ProcessEvents();
  if (policy != HandshakePolicy::kKeepWaiting) {
    handler_.HandleRequests(
        [&] { return policy == HandshakePolicy::kRefuse || MayBeAnotherUser(); });
  }
  if (const Clock::time_point now = Clock::now(); now - last_byte_check_ >= kByteCheckInterval) {
    last_byte_check_ = now;
    connections_.EnforceByteLimit();
  }
}

// A ZAP request does not identify its connection, and a frame's descriptor may already belong to a
// later connection. But ZeroMQ reports a connection before its handshake. So a handshake is safe
// if, after its request, all events are read and no rejected connection is open. Refused peers
// retry.
bool Router::MayBeAnotherUser() {
  if (!checks_users_ || secret_) {
    return false;
  }
  socket_->ExpectEvents();
  return !ProcessEvents() || connections_.has_rejected();
}

void Router::CheckUser(int fd) {
  const Status user = checks_users_ && !secret_ ? CheckLocalUser(fd) : Status::Ok();
  if (!user.ok()) {
    connections_.Reject(fd);
  }
  if (user.code() == Code::kDenied) {
    on_drop_("refused a connection to the peer port: " + user.message());
  }
}

bool Router::ProcessEvents() {
  for (int i = 0; i < kMaxEventsPerTick && socket_; ++i) {
    const std::optional<ConnectionEvent> event = socket_->NextEvent();
    if (!event) {
      return true;
    }
    const auto fd = static_cast<int>(event->value);
    if (event->kind == ZMQ_EVENT_ACCEPTED) {
      connections_.OnAccepted(fd);
      CheckUser(fd);
    } else if (event->kind == ZMQ_EVENT_DISCONNECTED) {
      if (handshake_failed_ && secret_) {
        on_drop_(DescribeDenial(connections_.RemoteAddressOf(fd), "peer port", std::nullopt));
      }
      connections_.OnClosed(fd);
    }
    handshake_failed_ = event->kind == ZMQ_EVENT_HANDSHAKE_FAILED_PROTOCOL;
  }
  return false;
}

bool Router::MayReceive() const {
  return socket_ && (socket_->MayReceive() || socket_->MayHaveEvent() || handler_.MayReceive());
}

bool Router::Receive() {
  joined_.reset();
  if (skipping_) {
    SkipParts();
    return false;
  }
  if (!socket_ || !socket_->Receive(from_) || !socket_->Receive(body_)) {
    return false;
  }
  if (body_.more()) {
    joined_ = ReceiveParts(&*socket_, body_, &skipping_);
  }
  received_ += body().size();
  if (body_.more() && !joined_) {
    on_drop_("dropped a message to the peer port: it has the wrong number of frames");
    return false;
  }
  if (secret_ && authenticated_node() == 0) {
    on_denied_(remote(), keys::ParsePublicKey(user_id()).value_or(keys::PublicKey{}));
    return false;
  }
  return true;
}

void Router::SkipParts() {
  for (int i = 0; i < kMaxSkippedPartsPerCall && skipping_; ++i) {
    skipping_ = socket_ && socket_->Receive(body_) && body_.more();
    received_ += body_.size();
  }
}

std::string_view Router::user_id() const {
  const char* const name = secret_ ? zmq_msg_gets(body_.handle(), "User-Id") : nullptr;
  return name == nullptr ? "" : name;
}

std::string Router::remote() const {
  const char* const address = zmq_msg_gets(body_.handle(), "Peer-Address");
  return address == nullptr ? connections_.RemoteAddressOf(connection_fd()) : address;
}

int Router::connection_fd() const { return zmq_msg_get(body_.handle(), ZMQ_SRCFD); }

void Router::Send(const std::string& to, zmq::message_t& frame) {
  zmq::message_t name(to);
  const std::size_t bytes = frame.size();
  if (socket_ && socket_->Send(name, true) && socket_->Send(frame)) {
    sent_ += bytes;
  }
}

}  // namespace cairn::net
