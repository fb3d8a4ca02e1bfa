#include "net/http/connection.h"

#include <poll.h>
#include <sys/socket.h>

#include <cerrno>
#include <exception>
#include <utility>

#include "net/http/http1.h"
#include "net/http/http2.h"
#include "net/wire/local_user.h"

namespace cairn::net::http {
namespace {

// The start of HTTP/2's preface (RFC 9113, section 3.4), both in plaintext and after ALPN.
constexpr std::string_view kPreface = "PRI ";
// These limits keep one connection from starving the others.
constexpr int kReadsATurn = 16;
constexpr int kWritesATurn = 4;
constexpr std::size_t kWriteBytes = 64 * 1024;

/// Converts the result of recv or send. `events` is what to wait for if the call would block.
Moved MovedBy(ssize_t count, short events) {
  if (count > 0) {
    return {.bytes = static_cast<std::size_t>(count)};
  }
  return {.waits_for = count < 0 && (errno == EAGAIN || errno == EINTR) ? events : short{0}};
}

}  // namespace

Connection::Connection(Site* site, Shared* shared, int fd, const TlsIdentity& tls, bool is_surplus)
    : shared_(shared),
      client_(site, [this] { Wake(); }),
      socket_(std::in_place, site->loop, fd),
      tls_(tls == nullptr ? nullptr : std::make_unique<TlsSession>(tls, fd, &shared->warn)),
      protocol_(NewHttp1(&client_)),
      greeting_(""),
      unread_(&client_.replies),
      read_waits_for_(POLLIN) {
  client_.is_surplus = is_surplus;
  if (site->options.checks_users) {
    client_.denial = CheckLocalUser(fd).message();
  }
}

void Connection::Run(void (Connection::*step)()) {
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
  if (const std::string why = tls_->Distrust(shared_->identity()); !why.empty()) {
    shared_->warn(RefusalLine(*client_.peer, why));
    Close();
  }
}

void Connection::Await(Watcher::For what, void (Connection::*step)()) {
  socket_->Wait(what, [this, step] { Run(step); });
}

void Connection::Wake() {
  if (socket_ && !std::exchange(woken_, true)) {
    client_.site->loop->Defer([self = shared_from_this()] { self->Run(&Connection::Flush); });
  }
}

void Connection::Read() {
  if (protocol_ == nullptr) {
    return Discard();
  }
  auto& buffer = shared_->in;
  // Stops reading while output is stuck, or a client could request replies without limit.
  for (int i = 0; i < kReadsATurn && unsent_.empty() && protocol_->wants_bytes(); ++i) {
    const Moved moved =
        tls_ ? tls_->Read(buffer)
             : MovedBy(::recv(socket_->fd(), buffer.data(), buffer.size(), 0), POLLIN);
    read_waits_for_ = moved.waits_for;
    if (tls_ && tls_->peer() != client_.peer) {
      CheckCertificate();  // The handshake may have begun before a reload.
      if (!socket_) {
        return;
      }
    }
    if (moved.bytes == 0) {
      if (moved.waits_for == 0 && !std::exchange(client_ended_, true)) {
        protocol_->ReceiveEnd();
      }
      break;
    }
    shared_->received += moved.bytes;
    Receive({buffer.data(), moved.bytes});
    if (!tls_ && moved.bytes < buffer.size()) {
      break;
    }
  }
  Wake();
}

void Connection::Receive(std::string_view bytes) {
  if (!greeting_) {
    return protocol_->Receive(bytes);
  }
  *greeting_ += bytes;
  if (greeting_->starts_with(kPreface)) {
    protocol_ = NewHttp2(&client_);
  } else if (kPreface.starts_with(*greeting_)) {
    return;
  }
  protocol_->Receive(*std::exchange(greeting_, std::nullopt));
}

void Connection::Write(std::string_view bytes) {
  while (!bytes.empty()) {
    const Moved moved =
        tls_ ? tls_->Write(bytes)
             : MovedBy(::send(socket_->fd(), bytes.data(), bytes.size(), MSG_NOSIGNAL), POLLOUT);
    if (moved.bytes == 0 && moved.waits_for != POLLOUT) {
      return Close();  // also if TLS wants to read, which means an unfinished handshake
    }
    if (moved.bytes == 0) {
      break;
    }
    shared_->sent += moved.bytes;
    progress_.Add(moved.bytes);
    bytes.remove_prefix(moved.bytes);
  }
  if (unsent_.empty() && !bytes.empty()) {
    progress_ = {.at = Loop::now()};
  }
  std::string(bytes).swap(unsent_);
  unread_.Set(unsent_.size());
}

void Connection::Flush() {
  woken_ = false;
  if (protocol_ == nullptr) {
    return;
  }
  if (!unsent_.empty()) {
    Write(unsent_);
  }
  bool has_more = true;
  for (int i = 0; i < kWritesATurn && has_more && socket_ && unsent_.empty(); ++i) {
    shared_->out.clear();
    protocol_->Produce(kWriteBytes, &shared_->out);
    has_more = shared_->out.size() >= kWriteBytes;
    Write(shared_->out);
  }
  if (!socket_) {
    return;
  }
  if (!unsent_.empty()) {
    Await(Watcher::For::kWrite, &Connection::Flush);
  } else if (has_more) {
    Await(Watcher::For::kWrite, &Connection::Read);  // yields to other connections
  } else if (protocol_->over()) {
    return Linger();
  } else if (client_ended_ || !protocol_->wants_bytes()) {
    Await(Watcher::For::kError, &Connection::Close);
  } else {
    Await(read_waits_for_ == POLLOUT ? Watcher::For::kWrite : Watcher::For::kRead,
          &Connection::Read);
  }
  shared_->flushed();
}

void Connection::Linger() {
  protocol_.reset();
  tls_.reset();  // sends close_notify
  ::shutdown(socket_->fd(), SHUT_WR);
  lingers_until_ = Loop::now() + kLingerTime;
  Discard();
}

void Connection::Discard() {
  const Moved moved =
      MovedBy(::recv(socket_->fd(), shared_->in.data(), shared_->in.size(), 0), POLLIN);
  discarded_ += moved.bytes;
  if ((moved.bytes == 0 && moved.waits_for == 0) || discarded_ >= kMostDiscarded) {
    return Close();
  }
  Await(Watcher::For::kRead, &Connection::Read);
}

void Connection::CheckTimes(Micros now) {
  CheckCertificate();
  if (protocol_ != nullptr) {
    protocol_->CheckTimes(now);
  } else if (now > lingers_until_) {
    Close();
  }
}

void Connection::DropUnread(Micros since, std::size_t keep, bool or_close) {
  if (protocol_ != nullptr) {
    protocol_->DropUnread(since, keep);
  }
  if (or_close && !unsent_.empty() && progress_.at <= since &&
      client_.site->replies.used() > keep) {
    Close();
  }
}

void Connection::Drain() {
  if (protocol_ != nullptr) {
    protocol_->Drain();
  }
}

void Connection::Dismiss() {
  if (protocol_ != nullptr) {
    protocol_->Dismiss();
  }
}

void Connection::Close() {
  if (!socket_) {
    return;
  }
  const auto self = shared_from_this();
  tls_.reset();
  socket_.reset();
  protocol_.reset();
  unread_.Drop();
  shared_->closed(this);
}

}  // namespace cairn::net::http
