#include "net/http/connection.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>

#include <cerrno>
#include <exception>
#include <utility>

#include "net/http/protocol.h"
#include "net/wire/local_user.h"

namespace cairn::net::http {
namespace {

// The start of HTTP/2's preface (RFC 9113, section 3.4), both in plaintext and after ALPN.
constexpr std::string_view kPreface = "PRI ";
// These limits keep one connection from starving the others.
constexpr int kMaxReadsPerTurn = 16;
constexpr int kMaxWritesPerTurn = 4;
constexpr std::size_t kWriteBatchBytes = 64 * 1024;

/// Converts the result of recv or send. `events` is what to wait for if the call would block.
IoResult ToIoResult(ssize_t count, short events) {
  if (count > 0) {
    return {.bytes = static_cast<std::size_t>(count)};
  }
  return {.waits_for = count < 0 && (errno == EAGAIN || errno == EINTR) ? events : short{0}};
}

}  // namespace

Connection::Connection(ServerContext* server, SharedState* shared, int fd, const TlsIdentity& tls,
                       bool is_over_limit)
    : shared_(shared),
      client_(server, [this] { Wake(); }),
      socket_(std::in_place, server->loop, fd),
      tls_(tls == nullptr ? nullptr : std::make_unique<TlsSession>(tls, fd, &shared->warn)),
      protocol_(NewHttp1(&client_)),
      first_bytes_(""),
      unsent_claim_(&client_.replies),
      read_waits_for_(POLLIN) {
  client_.is_over_limit = is_over_limit;
  if (server->options.checks_users) {
    client_.denial = CheckLocalUser(fd).message();
  }
}

void Connection::RunStep(void (Connection::*step)()) {
  const auto self = shared_from_this();
  try {
    CheckCertificate();
    if (socket_) {
      (this->*step)();
    }
  } catch (const std::exception&) {
    Close();
  }
}

void Connection::CheckCertificate() {
  if (tls_ == nullptr || tls_->peer() == nullptr) {
    return;
  }
  client_.peer = tls_->peer();
  if (const std::string reason = tls_->RecheckPeer(shared_->identity()); !reason.empty()) {
    shared_->warn(DescribeRefusedCertificate(*client_.peer, reason));
    Close();
  }
}

void Connection::Await(FdMonitor::Event event, void (Connection::*step)()) {
  socket_->Wait(event, [this, step] { RunStep(step); });
}

void Connection::Wake() {
  if (socket_ && !std::exchange(flush_scheduled_, true)) {
    client_.server->loop->Defer([self = shared_from_this()] { self->RunStep(&Connection::Flush); });
  }
}

void Connection::Read() {
  if (protocol_ == nullptr) {
    return Discard();
  }
  auto& buffer = shared_->read_buffer;
  // Stops reading while output is stuck, or a client could request replies without limit.
  for (int i = 0; i < kMaxReadsPerTurn && unsent_.empty() && protocol_->wants_bytes(); ++i) {
    const IoResult io =
        tls_ ? tls_->Read(buffer)
             : ToIoResult(::recv(socket_->fd(), buffer.data(), buffer.size(), 0), POLLIN);
    read_waits_for_ = io.waits_for;
    if (tls_ && tls_->peer() != client_.peer) {
      CheckCertificate();  // The handshake may have begun before a reload.
      if (!socket_) {
        return;
      }
    }
    if (io.bytes == 0) {
      if (io.waits_for == 0 && !std::exchange(received_eof_, true)) {
        protocol_->ReceiveEnd();
      }
      break;
    }
    shared_->received += io.bytes;
    Receive({buffer.data(), io.bytes});
    if (!tls_ && io.bytes < buffer.size()) {
      break;
    }
  }
  Wake();
}

void Connection::Receive(std::string_view bytes) {
  if (!first_bytes_) {
    return protocol_->Receive(bytes);
  }
  *first_bytes_ += bytes;
  if (first_bytes_->starts_with(kPreface)) {
    protocol_ = NewHttp2(&client_);
  } else if (kPreface.starts_with(*first_bytes_)) {
    return;
  }
  protocol_->Receive(*std::exchange(first_bytes_, std::nullopt));
}

void Connection::Write(std::string_view bytes) {
  while (!bytes.empty()) {
    const IoResult io =
        tls_ ? tls_->Write(bytes)
             : ToIoResult(::send(socket_->fd(), bytes.data(), bytes.size(), MSG_NOSIGNAL), POLLOUT);
    if (io.bytes == 0 && io.waits_for != POLLOUT) {
      return Close();  // also if TLS wants to read, which means an unfinished handshake
    }
    if (io.bytes == 0) {
      break;
    }
    shared_->sent += io.bytes;
    progress_.Add(io.bytes);
    bytes.remove_prefix(io.bytes);
  }
  if (unsent_.empty() && !bytes.empty()) {
    progress_ = {.at = Loop::now()};
  }
  std::string(bytes).swap(unsent_);
  unsent_claim_.Set(unsent_.size());
}

void Connection::Flush() {
  flush_scheduled_ = false;
  if (protocol_ == nullptr) {
    return;
  }
  if (!unsent_.empty()) {
    Write(unsent_);
  }
  bool has_more = true;
  for (int i = 0; i < kMaxWritesPerTurn && has_more && socket_ && unsent_.empty(); ++i) {
    shared_->write_buffer.clear();
    protocol_->Produce(kWriteBatchBytes, &shared_->write_buffer);
    has_more = shared_->write_buffer.size() >= kWriteBatchBytes;
    Write(shared_->write_buffer);
  }
  if (!socket_) {
    return;
  }
  if (!unsent_.empty()) {
    Await(FdMonitor::Event::kWrite, &Connection::Flush);
  } else if (has_more) {
    Await(FdMonitor::Event::kWrite, &Connection::Read);  // yields to other connections
  } else if (protocol_->finished()) {
    return Linger();
  } else if (received_eof_ || !protocol_->wants_bytes()) {
    Await(FdMonitor::Event::kError, &Connection::Close);
  } else {
    Await(read_waits_for_ == POLLOUT ? FdMonitor::Event::kWrite : FdMonitor::Event::kRead,
          &Connection::Read);
  }
  shared_->on_flushed();
}

void Connection::Linger() {
  protocol_.reset();
  tls_.reset();  // sends close_notify
  ::shutdown(socket_->fd(), SHUT_WR);
  linger_deadline_ = Loop::now() + kLingerTime;
  Discard();
}

void Connection::Discard() {
  const IoResult io = ToIoResult(
      ::recv(socket_->fd(), shared_->read_buffer.data(), shared_->read_buffer.size(), 0), POLLIN);
  discarded_ += io.bytes;
  if ((io.bytes == 0 && io.waits_for == 0) || discarded_ >= kMaxDiscardedBytes) {
    return Close();
  }
  Await(FdMonitor::Event::kRead, &Connection::Read);
}

void Connection::CheckTimeouts(Micros now) {
  CheckCertificate();
  if (protocol_ != nullptr) {
    protocol_->CheckTimeouts(now);
  } else if (now > linger_deadline_) {
    Close();
  }
}

void Connection::DropUnreadReplies(Micros since, std::size_t keep_bytes, bool may_close) {
  if (protocol_ != nullptr) {
    protocol_->DropUnreadReplies(since, keep_bytes);
  }
  if (may_close && !unsent_.empty() && progress_.at <= since &&
      client_.server->replies.used() > keep_bytes) {
    Close();
  }
}

void Connection::Drain() {
  if (protocol_ != nullptr) {
    protocol_->Drain();
  }
}

void Connection::AnnounceClose() {
  if (protocol_ != nullptr) {
    protocol_->AnnounceClose();
  }
}

void Connection::Silence() {
  if (socket_) {
    (void)::fcntl(socket_->fd(), F_DUPFD_CLOEXEC, 0);
  }
  Close();
}

void Connection::Close() {
  if (!socket_) {
    return;
  }
  const auto self = shared_from_this();
  tls_.reset();
  socket_.reset();
  protocol_.reset();
  unsent_claim_.Drop();
  shared_->on_closed(this);
}

}  // namespace cairn::net::http
