#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "net/wire/listener.h"
#include "net/wire/tcp.h"

namespace cairn::net {
namespace {

using namespace std::chrono_literals;

constexpr int kAcceptsALook = 64;
// Connections that have not introduced themselves. Beyond that number a new one takes the place of one
// that has had kNewFor for it.
constexpr std::size_t kMostStrangers = 1024;
constexpr auto kNewFor = 1s;

}  // namespace

void Listener::Accept() {
  for (int i = 0; i < kAcceptsALook; ++i) {
    sockaddr_storage address{};
    socklen_t size = sizeof address;
    const int fd = ::accept4(socket_, reinterpret_cast<sockaddr*>(&address), &size,
                             SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (fd >= 0 && !MakeRoom()) {
      ::close(fd);  // whoever it is will come again
      SetAccepting(false);
      return;
    }
    if (fd >= 0) {
      Admit(fd, AddressText(address, size));
    } else if (errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM) {
      SetAccepting(false);  // else the descriptor would stay readable
      return;
    } else if (errno == EAGAIN) {
      return;
    }
  }
}

bool Listener::MakeRoom() {
  const bool full = connections_.size() >= bounds_.most_connections;
  if (strangers_.count() > 0 && (full || strangers_.count() >= kMostStrangers)) {
    const Id first = strangers_.First();
    if (!full && clock_ - connections_.at(first)->heard < kNewFor) {
      return false;
    }
    Close(first);
  } else if (full) {
    Close(std::ranges::min_element(connections_, {}, [](const auto& entry) {
            return entry.second->heard;
          })->first);
  }
  return true;
}

void Listener::Admit(int fd, std::string remote) {
  TuneConnection(fd);
  QueueLittle(fd);
  const Id id = ++last_id_;
  if (!WatchSocket(epoll_, fd, EPOLLIN | EPOLLOUT | EPOLLRDHUP | EPOLLET, id)) {
    ::close(fd);
    return;
  }
  auto connection = std::make_unique<Connection>(
      id, fd, std::move(remote), ZmtpReader(bounds_.max_frame_bytes, admission_), clock_);
  Connection& added = *connections_.emplace(id, std::move(connection)).first->second;
  strangers_.Add(id, added.remote);
  SendNow(added, ZmtpGreeting(admission_ != nullptr));
}

void Listener::SetAdmission(std::shared_ptr<const Admission> admission) {
  admission_ = std::move(admission);
  for (const auto& [id, connection] : connections_) {
    if (!IsAdmitted(*connection)) {
      Doom(*connection);
    }
  }
  Bury();
}

bool Listener::IsAdmitted(Connection& connection) const {
  if (!connection.in.open()) {
    return false;  // it began to introduce itself to the old admission
  }
  const std::optional<keys::PublicKey>& key = connection.in.key();
  return key ? admission_ != nullptr && admission_->known.contains(*key)
             : admission_ == nullptr || admission_->plain;
}

}  // namespace cairn::net
