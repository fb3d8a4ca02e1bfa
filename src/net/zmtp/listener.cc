#include "net/zmtp/listener.h"

#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <utility>

#include "base/common/return_if_error.h"
#include "net/wire/local_user.h"
#include "net/wire/tcp.h"

namespace cairn::net {
namespace {

using namespace std::chrono_literals;

constexpr int kEventsALook = 256;
// Bounds the work of one Receive if many connections have no complete message.
constexpr int kLooksAReceive = 256;
// A connection may use this much even under memory pressure.
constexpr std::size_t kFree = std::size_t{32} * 1024;
constexpr auto kHandshake = 5s;
// Each reply takes about 0.1 ms of elliptic-curve arithmetic.
constexpr std::size_t kAnswersATurn = 20;
// Each step of a transfer may take kStallTimeout, because a distant client may be slow. Under
// memory pressure a slow connection hinders the others, so kPressureStallTimeout applies.
constexpr std::size_t kStride = std::size_t{64} * 1024;
constexpr auto kPatience = 30s;
constexpr auto kShortPatience = 1s;
constexpr auto kTendEvery = 100ms;

constexpr int kAcceptsALook = 64;
// Above this limit, a new connection replaces an unauthenticated one whose grace period is over.
constexpr std::size_t kMostStrangers = 1024;
constexpr auto kNewFor = 1s;

// Bounds the work of one Poll, because sending copies the bytes.
constexpr std::size_t kSendALook = std::size_t{4} << 20;
constexpr auto kPingEvery = 500ms;
// A client's pings wait behind its slow frame, and a proxy hides TCP's acknowledgements. So the
// node confirms the frame's progress with enough PONGs for ConnectionWatch to count as progress.
constexpr auto kConfirmEvery = 250ms;

}  // namespace

bool Listener::WatchSocket(int epoll, int fd, std::uint32_t events, Id id) {
  epoll_event event{};
  event.events = events;
  event.data.u64 = id;
  return ::epoll_ctl(epoll, EPOLL_CTL_ADD, fd, &event) == 0;
}

void Listener::Progress::Moved(std::size_t count, Time now) {
  bytes += count;
  if (bytes >= kStride) {
    Begin(now);
  }
}

Result<std::unique_ptr<Listener>> Listener::Open(const Bounds& bounds, const std::string& host,
                                                 std::uint16_t port, const std::string& setting) {
  const Result<int> listening = ListenAt(host, port, setting);
  CAIRN_RETURN_IF_ERROR(listening.status());
  const int socket = listening.value();
  const int epoll = ::epoll_create1(EPOLL_CLOEXEC);
  if (epoll < 0 || !WatchSocket(epoll, socket, EPOLLIN, 0)) {
    const int error = errno;
    ::close(socket);
    if (epoll >= 0) {
      ::close(epoll);
    }
    return Status::Other("can't watch " + setting + " " + std::to_string(port) + ": " +
                         std::strerror(error) + "; too many files may be open");
  }
  return std::unique_ptr<Listener>(new Listener(bounds, socket, epoll));
}

Listener::Listener(const Bounds& bounds, int socket, int epoll)
    : bounds_(bounds),
      socket_(socket),
      epoll_(epoll),
      last_look_(std::chrono::steady_clock::now()) {}

Listener::~Listener() {
  for (const auto& [id, connection] : connections_) {
    ::close(connection->fd);
  }
  ::close(epoll_);
  ::close(socket_);
}

// --- connections

void Listener::SetAccepting(bool accepting) {
  accepting_ = accepting;
  epoll_event event{};
  event.events = accepting ? std::uint32_t{EPOLLIN} : 0;
  (void)::epoll_ctl(epoll_, EPOLL_CTL_MOD, socket_, &event);
}

void Listener::Doom(Connection& connection) {
  if (!connection.doomed) {
    connection.doomed = true;
    doomed_.push_back(connection.id);
  }
}

void Listener::Bury() {
  for (const Id id : std::exchange(doomed_, {})) {
    Close(id);
  }
}

void Listener::Close(Id id) {
  const auto found = connections_.find(id);
  if (found == connections_.end()) {
    return;
  }
  Connection& connection = *found->second;
  ::close(connection.fd);
  strangers_.Remove(id, connection.remote);
  held_ -= connection.in.capacity();
  unsent_ -= connection.unsent;
  news_.push_back(id);
  if (current_ == &connection) {
    current_ = nullptr;
  }
  connections_.erase(found);
  FeedStarved();
}

void Listener::CloseAllExcept(std::span<const Id> spared) {
  for (auto next = connections_.begin(); next != connections_.end();) {
    if (const Id id = (next++)->first; std::ranges::count(spared, id) == 0) {
      Close(id);
    }
  }
}

// --- incoming data

void Listener::Look() {
  Bury();
  std::array<epoll_event, kEventsALook> events;
  const int count = ::epoll_wait(epoll_, events.data(), kEventsALook, 0);
  for (int i = 0; i < count; ++i) {
    const epoll_event& event = events[static_cast<std::size_t>(i)];
    const std::uint64_t id = event.data.u64;  // copied, because epoll_event is packed
    if (id == 0) {
      Accept();
      continue;
    }
    const auto found = connections_.find(id);
    if (found == connections_.end()) {
      continue;
    }
    Connection& connection = *found->second;
    if ((event.events & EPOLLERR) != 0) {
      Close(connection.id);
      continue;
    }
    if ((event.events & (EPOLLIN | EPOLLRDHUP | EPOLLHUP)) != 0) {
      connection.readable = true;
      connection.ends = connection.ends || (event.events & (EPOLLRDHUP | EPOLLHUP)) != 0;
      Enqueue(connection);
    }
    if ((event.events & EPOLLOUT) != 0 && connection.blocked) {
      connection.blocked = false;
      sending_.push_back(connection.id);
    }
  }
  SendOn();
}

void Listener::Enqueue(Connection& connection) {
  if (!connection.queued && !connection.paused && !connection.starved) {
    connection.queued = true;
    ready_.push_back(connection.id);
  }
}

void Listener::EnqueueIfMore(Connection& connection) {
  if (connection.readable || connection.in.held() > 0) {
    Enqueue(connection);
  }
}

void Listener::Release(Connection& connection) {
  const std::size_t before = connection.in.capacity();
  connection.in.Release();
  held_ -= before - connection.in.capacity();
  if (before > kFree) {
    FeedStarved();
  }
}

void Listener::FeedStarved() {
  for (const Id id : std::exchange(starved_, {})) {
    if (const auto found = connections_.find(id); found != connections_.end()) {
      found->second->starved = false;
      found->second->coming.Begin(clock_);
      Enqueue(*found->second);
    }
  }
}

void Listener::Pause(Id id, bool paused) {
  const auto found = connections_.find(id);
  if (found != connections_.end() && found->second->paused != paused) {
    found->second->paused = paused;
    if (!paused) {
      found->second->coming.Begin(clock_);
      Enqueue(*found->second);
    }
  }
}

Listener::Next Listener::Receive() {
  if (Connection* last = std::exchange(current_, nullptr);
      last != nullptr && last->in.held() == 0) {
    Release(*last);
  }
  for (int looks = 0; looks < kLooksAReceive && !ready_.empty(); ++looks) {
    const auto found = connections_.find(ready_.front());
    ready_.pop_front();
    if (found == connections_.end()) {
      continue;
    }
    Connection& connection = *found->second;
    connection.queued = false;
    if (connection.paused || connection.doomed) {
      continue;
    }
    if (answers_ >= kAnswersATurn && !connection.in.open()) {
      connection.queued = true;
      introductions_.push_back(connection.id);
      continue;
    }
    const bool was_open = connection.in.open();
    const ZmtpReader::Next next = connection.in.Take();
    // Another user's connection stays unauthenticated, so that it never displaces a client.
    if (!was_open && connection.in.open() && (connection.in.key() || connection.local_user.ok())) {
      strangers_.Remove(connection.id, connection.remote);
    }
    switch (next) {
      case ZmtpReader::Next::kNothing:
        if (connection.readable && Read(connection)) {
          connection.queued = true;
          ready_.push_front(connection.id);
        } else if (!connection.starved) {
          Release(connection);
        }
        break;
      case ZmtpReader::Next::kMessage:
        connection.heard = connection.confirmed = clock_;
        current_ = &connection;
        EnqueueIfMore(connection);
        return Next::kMessage;
      case ZmtpReader::Next::kRefused:
        current_ = &connection;
        EnqueueIfMore(connection);
        return Next::kRefused;
      case ZmtpReader::Next::kPing:
        SendNow(connection, ZmtpPong(connection.in.body(), connection.in.curve()));
        EnqueueIfMore(connection);
        break;
      case ZmtpReader::Next::kAnswer:
        ++answers_;
        connection.heard = clock_;
        SendNow(connection, connection.in.answer());
        EnqueueIfMore(connection);
        break;
      case ZmtpReader::Next::kDenied:
        SendNow(connection, connection.in.answer());
        Doom(connection);
        current_ = &connection;
        return Next::kDenied;
      case ZmtpReader::Next::kBroken:
        Close(connection.id);
        break;
    }
  }
  return Next::kNone;
}

// Returns true if data was read.
bool Listener::Read(Connection& connection) {
  const std::size_t has = connection.in.capacity();
  const std::size_t wants = connection.in.wanted();
  if (wants > kFree && wants > has && held_ > 0 && held_ + wants - has > bounds_.most_held) {
    connection.starved = true;
    starved_.push_back(connection.id);
    return false;
  }
  const std::span<char> room = connection.in.Room();
  held_ += connection.in.capacity() - has;
  const ssize_t count = ::recv(connection.fd, room.data(), room.size(), MSG_DONTWAIT);
  if (count > 0) {
    const auto bytes = static_cast<std::size_t>(count);
    received_ += bytes;
    if (connection.in.held() == 0) {
      connection.coming.Begin(clock_);
      connection.confirmed = clock_;
    } else if (connection.in.open() && bytes >= kProgressBytes &&
               clock_ - connection.confirmed >= kConfirmEvery) {
      connection.confirmed = clock_;
      std::string pongs;
      while (connection.out.empty() && pongs.size() < kProgressBytes) {
        pongs += ZmtpPong("receiving", connection.in.curve());
      }
      SendNow(connection, pongs);
    }
    connection.in.Received(bytes);
    connection.coming.Moved(bytes, clock_);
    connection.readable = bytes == room.size() || connection.ends;
    return true;
  }
  if (count < 0 && (errno == EAGAIN || errno == EINTR)) {
    connection.readable = errno == EINTR;
  } else {
    Doom(connection);
  }
  return false;
}

// --- timeouts

void Listener::Tend() {
  const auto now = std::chrono::steady_clock::now();
  clock_ += std::min<Time>(now - last_look_, kTendEvery);
  last_look_ = now;
  answers_ = 0;
  for (const Id id : std::exchange(introductions_, {})) {
    ready_.push_back(id);  // still marked as queued
  }
  SendOn();
  if (clock_ - last_tend_ < kTendEvery) {
    return;
  }
  last_tend_ = clock_;
  Bury();
  if (!accepting_) {
    SetAccepting(true);
  }
  CloseStalled();
}

void Listener::CloseStalled() {
  const bool short_of_in = held_ > bounds_.most_held / 2;
  const bool short_of_out = unsent_ > bounds_.most_unsent / 2;
  for (const auto& [id, connection] : connections_) {
    const bool comes = connection->in.held() > 0 && !connection->queued && !connection->paused &&
                       !connection->starved;
    const bool holds_much = connection->in.capacity() > kFree;
    const Time coming = clock_ - connection->coming.since;
    const Time going = clock_ - connection->going.since;
    if ((!connection->in.open() && clock_ - connection->heard > kHandshake) ||
        (comes && coming > (short_of_in && holds_much ? Time(kShortPatience) : Time(kPatience))) ||
        (connection->unsent > 0 &&
         going > (short_of_out ? Time(kShortPatience) : Time(kPatience)))) {
      Doom(*connection);
    }
  }
  Bury();
}

void Listener::Accept() {
  for (int i = 0; i < kAcceptsALook; ++i) {
    sockaddr_storage address{};
    socklen_t size = sizeof address;
    const int fd = ::accept4(socket_, reinterpret_cast<sockaddr*>(&address), &size,
                             SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (fd >= 0 && !MakeRoom()) {
      ::close(fd);  // The client will retry.
      SetAccepting(false);
      return;
    }
    if (fd >= 0) {
      Admit(fd, AddressText(address, size));
    } else if (errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM) {
      SetAccepting(false);  // Otherwise the descriptor would stay readable.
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
  if (checks_users_ && (admission_ == nullptr || admission_->plain)) {
    added.local_user = CheckLocalUser(fd);
  }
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
    return false;  // Its handshake began under the old admission.
  }
  const std::optional<keys::PublicKey>& key = connection.in.key();
  return key ? admission_ != nullptr && admission_->known.contains(*key)
             : admission_ == nullptr || admission_->plain;
}

bool Listener::Send(Id to, ZmtpFrame frame, bool delimited) {
  const auto found = connections_.find(to);
  if (found == connections_.end() || found->second->doomed) {
    return false;
  }
  Connection& connection = *found->second;
  const std::string_view bytes = frame.Close(delimited, connection.in.curve());
  if (connection.out.empty()) {
    connection.going.Begin(clock_);
  }
  connection.out.push_back({std::move(frame), bytes});
  connection.unsent += bytes.size();
  unsent_ += bytes.size();
  if (connection.out.size() == 1) {
    SendSome(connection);
  }
  return true;
}

void Listener::SendSome(Connection& connection) {
  while (!connection.out.empty()) {
    Frame& next = connection.out.front();
    const ssize_t count =
        ::send(connection.fd, next.rest.data(), next.rest.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
    if (count < 0) {
      if (errno == EAGAIN) {
        connection.blocked = connection.late = true;
      } else if (errno != EINTR) {
        Doom(connection);
        return;
      } else {
        continue;
      }
      return;
    }
    const auto bytes = static_cast<std::size_t>(count);
    sent_ += bytes;
    connection.going.Moved(bytes, clock_);
    next.rest.remove_prefix(bytes);
    connection.unsent -= bytes;
    unsent_ -= bytes;
    if (next.rest.empty()) {
      connection.out.pop_front();
    }
  }
  if (std::exchange(connection.late, false)) {
    news_.push_back(connection.id);
  }
}

void Listener::SendNow(Connection& connection, std::string_view bytes) {
  if (!connection.out.empty()) {
    return;  // A frame may be half sent, and proves liveness anyway.
  }
  const ssize_t count =
      ::send(connection.fd, bytes.data(), bytes.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
  if (count >= 0 && static_cast<std::size_t>(count) != bytes.size()) {
    Doom(connection);  // If even these few bytes don't fit, the connection is stuck.
  }
}

void Listener::StayAlive() {
  const auto now = std::chrono::steady_clock::now();
  const bool pings = now - last_ping_ >= kPingEvery;
  last_ping_ = pings ? now : last_ping_;
  for (const auto& [id, connection] : connections_) {
    if (connection->doomed) {
      continue;
    }
    if (!connection->out.empty()) {
      SendSome(*connection);
    } else if (pings && connection->in.open()) {
      SendNow(*connection, ZmtpPing(connection->in.curve()));
    }
  }
}

std::size_t Listener::unsent(Id to) const {
  const auto found = connections_.find(to);
  return found == connections_.end() ? 0 : found->second->unsent;
}

void Listener::SendOn() {
  const std::size_t before = unsent_;
  while (!sending_.empty() && before - unsent_ < kSendALook) {
    const auto found = connections_.find(sending_.front());
    sending_.pop_front();
    if (found != connections_.end()) {
      SendSome(*found->second);
    }
  }
}

}  // namespace cairn::net
