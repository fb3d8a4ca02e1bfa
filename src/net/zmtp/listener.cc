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

constexpr int kMaxEventsPerPoll = 256;
// Bounds the work of one Receive if many connections have no complete message.
constexpr int kMaxStepsPerReceive = 256;
// A connection may use this much even under memory pressure.
constexpr std::size_t kGuaranteedBufferBytes = std::size_t{32} * 1024;
constexpr auto kZmtpHandshakeTimeout = 5s;
// Each reply takes about 0.1 ms of elliptic-curve arithmetic.
constexpr std::size_t kMaxHandshakeRepliesPerTurn = 20;
// Each step of a transfer may take kStallTimeout, because a distant client may be slow. Under
// memory pressure a slow connection hinders the others, so kPressureStallTimeout applies.
constexpr std::size_t kProgressStepBytes = std::size_t{64} * 1024;
constexpr auto kStallTimeout = 30s;
constexpr auto kPressureStallTimeout = 1s;
constexpr auto kSweepInterval = 100ms;

constexpr int kMaxAcceptsPerPoll = 64;
// Above this limit, a new connection replaces an unauthenticated one whose grace period is over.
constexpr std::size_t kMaxUnauthenticatedClients = 1024;
constexpr auto kHandshakeGracePeriod = 1s;

// Bounds the work of one Poll, because sending copies the bytes.
constexpr std::size_t kMaxSendBytesPerPoll = std::size_t{4} << 20;
constexpr auto kZmtpPingInterval = 500ms;
// A client's pings wait behind its slow frame, and a proxy hides TCP's acknowledgements. So the
// node confirms the frame's progress with enough PONGs for ConnectionWatch to count as progress.
constexpr auto kConfirmInterval = 250ms;

}  // namespace

bool Listener::AddToEpoll(int epoll, int fd, std::uint32_t events, Id id) {
  epoll_event event{};
  event.events = events;
  event.data.u64 = id;
  return ::epoll_ctl(epoll, EPOLL_CTL_ADD, fd, &event) == 0;
}

void Listener::Progress::Add(std::size_t count, Time now) {
  bytes += count;
  if (bytes >= kProgressStepBytes) {
    Reset(now);
  }
}

Result<std::unique_ptr<Listener>> Listener::Open(const Limits& limits, const std::string& host,
                                                 std::uint16_t port, const std::string& setting) {
  const Result<int> listening = ListenAt(host, port, setting);
  CAIRN_RETURN_IF_ERROR(listening.status());
  const int socket = listening.value();
  const int epoll = ::epoll_create1(EPOLL_CLOEXEC);
  if (epoll < 0 || !AddToEpoll(epoll, socket, EPOLLIN, 0)) {
    const int error = errno;
    ::close(socket);
    if (epoll >= 0) {
      ::close(epoll);
    }
    return Status::Other("can't watch " + setting + " " + std::to_string(port) + ": " +
                         std::strerror(error) + "; too many files may be open");
  }
  return std::unique_ptr<Listener>(new Listener(limits, socket, epoll));
}

Listener::Listener(const Limits& limits, int socket, int epoll)
    : limits_(limits),
      socket_(socket),
      epoll_(epoll),
      last_tick_(std::chrono::steady_clock::now()) {}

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

void Listener::ScheduleClose(Connection& connection) {
  if (!connection.closing) {
    connection.closing = true;
    closing_.push_back(connection.id);
  }
}

void Listener::CloseScheduled() {
  for (const Id id : std::exchange(closing_, {})) {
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
  unauthenticated_.Remove(id, connection.remote);
  input_bytes_ -= connection.input.capacity();
  unsent_ -= connection.unsent;
  changed_.push_back(id);
  if (current_ == &connection) {
    current_ = nullptr;
  }
  connections_.erase(found);
  ResumeStarved();
}

void Listener::CloseAllExcept(std::span<const Id> spared) {
  for (auto next = connections_.begin(); next != connections_.end();) {
    if (const Id id = (next++)->first; std::ranges::count(spared, id) == 0) {
      Close(id);
    }
  }
}

// --- incoming data

void Listener::Poll() {
  CloseScheduled();
  std::array<epoll_event, kMaxEventsPerPoll> events;
  const int count = ::epoll_wait(epoll_, events.data(), kMaxEventsPerPoll, 0);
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
      connection.peer_closed =
          connection.peer_closed || (event.events & (EPOLLRDHUP | EPOLLHUP)) != 0;
      Enqueue(connection);
    }
    if ((event.events & EPOLLOUT) != 0 && connection.blocked) {
      connection.blocked = false;
      sending_.push_back(connection.id);
    }
  }
  ResumeSending();
}

void Listener::Enqueue(Connection& connection) {
  if (!connection.queued && !connection.paused && !connection.starved) {
    connection.queued = true;
    ready_.push_back(connection.id);
  }
}

void Listener::EnqueueIfMore(Connection& connection) {
  if (connection.readable || connection.input.buffered() > 0) {
    Enqueue(connection);
  }
}

void Listener::ReleaseBuffer(Connection& connection) {
  const std::size_t before = connection.input.capacity();
  connection.input.Release();
  input_bytes_ -= before - connection.input.capacity();
  if (before > kGuaranteedBufferBytes) {
    ResumeStarved();
  }
}

void Listener::ResumeStarved() {
  for (const Id id : std::exchange(starved_, {})) {
    if (const auto found = connections_.find(id); found != connections_.end()) {
      found->second->starved = false;
      found->second->read_progress.Reset(clock_);
      Enqueue(*found->second);
    }
  }
}

void Listener::Pause(Id id, bool paused) {
  const auto found = connections_.find(id);
  if (found != connections_.end() && found->second->paused != paused) {
    found->second->paused = paused;
    if (!paused) {
      found->second->read_progress.Reset(clock_);
      Enqueue(*found->second);
    }
  }
}

Listener::ReceiveResult Listener::Receive() {
  if (Connection* last = std::exchange(current_, nullptr);
      last != nullptr && last->input.buffered() == 0) {
    ReleaseBuffer(*last);
  }
  for (int steps = 0; steps < kMaxStepsPerReceive && !ready_.empty(); ++steps) {
    const auto found = connections_.find(ready_.front());
    ready_.pop_front();
    if (found == connections_.end()) {
      continue;
    }
    Connection& connection = *found->second;
    connection.queued = false;
    if (connection.paused || connection.closing) {
      continue;
    }
    if (handshake_replies_ >= kMaxHandshakeRepliesPerTurn && !connection.input.open()) {
      connection.queued = true;
      deferred_handshakes_.push_back(connection.id);
      continue;
    }
    const bool was_open = connection.input.open();
    const ZmtpReader::ParseResult next = connection.input.Parse();
    // Another user's connection stays unauthenticated, so that it never displaces a client.
    if (!was_open && connection.input.open() &&
        (connection.input.key() || connection.local_user.ok())) {
      unauthenticated_.Remove(connection.id, connection.remote);
    }
    switch (next) {
      case ZmtpReader::ParseResult::kIncomplete:
        if (connection.readable && Read(connection)) {
          connection.queued = true;
          ready_.push_front(connection.id);
        } else if (!connection.starved) {
          ReleaseBuffer(connection);
        }
        break;
      case ZmtpReader::ParseResult::kMessage:
        connection.last_active = connection.confirmed_at = clock_;
        current_ = &connection;
        EnqueueIfMore(connection);
        return ReceiveResult::kMessage;
      case ZmtpReader::ParseResult::kMalformed:
        current_ = &connection;
        EnqueueIfMore(connection);
        return ReceiveResult::kMalformed;
      case ZmtpReader::ParseResult::kPing:
        SendControl(connection, ZmtpPong(connection.input.body(), connection.input.curve()));
        EnqueueIfMore(connection);
        break;
      case ZmtpReader::ParseResult::kHandshakeReply:
        ++handshake_replies_;
        connection.last_active = clock_;
        SendControl(connection, connection.input.handshake_reply());
        EnqueueIfMore(connection);
        break;
      case ZmtpReader::ParseResult::kDenied:
        SendControl(connection, connection.input.handshake_reply());
        ScheduleClose(connection);
        current_ = &connection;
        return ReceiveResult::kDenied;
      case ZmtpReader::ParseResult::kBroken:
        Close(connection.id);
        break;
    }
  }
  return ReceiveResult::kNone;
}

// Returns true if data was read.
bool Listener::Read(Connection& connection) {
  const std::size_t capacity = connection.input.capacity();
  const std::size_t required = connection.input.required_capacity();
  if (required > kGuaranteedBufferBytes && required > capacity && input_bytes_ > 0 &&
      input_bytes_ + required - capacity > limits_.max_input_bytes) {
    connection.starved = true;
    starved_.push_back(connection.id);
    return false;
  }
  const std::span<char> buffer = connection.input.PrepareBuffer();
  input_bytes_ += connection.input.capacity() - capacity;
  const ssize_t count = ::recv(connection.fd, buffer.data(), buffer.size(), MSG_DONTWAIT);
  if (count > 0) {
    const auto bytes = static_cast<std::size_t>(count);
    received_ += bytes;
    if (connection.input.buffered() == 0) {
      connection.read_progress.Reset(clock_);
      connection.confirmed_at = clock_;
    } else if (connection.input.open() && bytes >= kProgressBytes &&
               clock_ - connection.confirmed_at >= kConfirmInterval) {
      connection.confirmed_at = clock_;
      std::string pongs;
      while (connection.output.empty() && pongs.size() < kProgressBytes) {
        pongs += ZmtpPong("receiving", connection.input.curve());
      }
      SendControl(connection, pongs);
    }
    connection.input.OnReceived(bytes);
    connection.read_progress.Add(bytes, clock_);
    connection.readable = bytes == buffer.size() || connection.peer_closed;
    return true;
  }
  if (count < 0 && (errno == EAGAIN || errno == EINTR)) {
    connection.readable = errno == EINTR;
  } else {
    ScheduleClose(connection);
  }
  return false;
}

// --- timeouts

void Listener::Tick() {
  const auto now = std::chrono::steady_clock::now();
  clock_ += std::min<Time>(now - last_tick_, kSweepInterval);
  last_tick_ = now;
  handshake_replies_ = 0;
  for (const Id id : std::exchange(deferred_handshakes_, {})) {
    ready_.push_back(id);  // still marked as queued
  }
  ResumeSending();
  if (clock_ - last_sweep_ < kSweepInterval) {
    return;
  }
  last_sweep_ = clock_;
  CloseScheduled();
  if (!accepting_) {
    SetAccepting(true);
  }
  CloseStalled();
}

void Listener::CloseStalled() {
  const bool input_pressure = input_bytes_ > limits_.max_input_bytes / 2;
  const bool output_pressure = unsent_ > limits_.max_unsent_bytes / 2;
  for (const auto& [id, connection] : connections_) {
    const bool is_receiving = connection->input.buffered() > 0 && !connection->queued &&
                              !connection->paused && !connection->starved;
    const bool has_large_buffer = connection->input.capacity() > kGuaranteedBufferBytes;
    const Time read_elapsed = clock_ - connection->read_progress.since;
    const Time write_elapsed = clock_ - connection->write_progress.since;
    if ((!connection->input.open() && clock_ - connection->last_active > kZmtpHandshakeTimeout) ||
        (is_receiving &&
         read_elapsed > (input_pressure && has_large_buffer ? Time(kPressureStallTimeout)
                                                            : Time(kStallTimeout))) ||
        (connection->unsent > 0 &&
         write_elapsed > (output_pressure ? Time(kPressureStallTimeout) : Time(kStallTimeout)))) {
      ScheduleClose(*connection);
    }
  }
  CloseScheduled();
}

void Listener::Accept() {
  for (int i = 0; i < kMaxAcceptsPerPoll; ++i) {
    sockaddr_storage address{};
    socklen_t size = sizeof address;
    const int fd = ::accept4(socket_, reinterpret_cast<sockaddr*>(&address), &size,
                             SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (fd >= 0 && !EvictIfFull()) {
      ::close(fd);  // The client will retry.
      SetAccepting(false);
      return;
    }
    if (fd >= 0) {
      Admit(fd, FormatIpAddress(address, size));
    } else if (errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM) {
      SetAccepting(false);  // Otherwise the descriptor would stay readable.
      return;
    } else if (errno == EAGAIN) {
      return;
    }
  }
}

bool Listener::EvictIfFull() {
  const bool full = connections_.size() >= limits_.max_connections;
  if (unauthenticated_.count() > 0 &&
      (full || unauthenticated_.count() >= kMaxUnauthenticatedClients)) {
    const Id first = unauthenticated_.NextToEvict();
    if (!full && clock_ - connections_.at(first)->last_active < kHandshakeGracePeriod) {
      return false;
    }
    Close(first);
  } else if (full) {
    Close(std::ranges::min_element(connections_, {}, [](const auto& entry) {
            return entry.second->last_active;
          })->first);
  }
  return true;
}

void Listener::Admit(int fd, std::string remote) {
  TuneConnection(fd);
  LimitKernelSendQueue(fd);
  const Id id = ++last_id_;
  if (!AddToEpoll(epoll_, fd, EPOLLIN | EPOLLOUT | EPOLLRDHUP | EPOLLET, id)) {
    ::close(fd);
    return;
  }
  auto connection = std::make_unique<Connection>(
      id, fd, std::move(remote), ZmtpReader(limits_.max_frame_bytes, admission_), clock_);
  Connection& added = *connections_.emplace(id, std::move(connection)).first->second;
  unauthenticated_.Add(id, added.remote);
  if (checks_users_ && (admission_ == nullptr || admission_->plain)) {
    added.local_user = CheckLocalUser(fd);
  }
  SendControl(added, ZmtpGreeting(admission_ != nullptr));
}

void Listener::SetAdmission(std::shared_ptr<const Admission> admission) {
  admission_ = std::move(admission);
  for (const auto& [id, connection] : connections_) {
    if (!IsAdmitted(*connection)) {
      ScheduleClose(*connection);
    }
  }
  CloseScheduled();
}

bool Listener::IsAdmitted(Connection& connection) const {
  if (!connection.input.open()) {
    return false;  // Its handshake began under the old admission.
  }
  const std::optional<keys::PublicKey>& key = connection.input.key();
  return key ? admission_ != nullptr && admission_->known.contains(*key)
             : admission_ == nullptr || admission_->plain;
}

bool Listener::Send(Id to, ZmtpFrame frame, bool delimited) {
  const auto found = connections_.find(to);
  if (found == connections_.end() || found->second->closing) {
    return false;
  }
  Connection& connection = *found->second;
  const std::string_view bytes = frame.Finish(delimited, connection.input.curve());
  if (connection.output.empty()) {
    connection.write_progress.Reset(clock_);
  }
  connection.output.push_back({std::move(frame), bytes});
  connection.unsent += bytes.size();
  unsent_ += bytes.size();
  if (connection.output.size() == 1) {
    SendQueued(connection);
  }
  return true;
}

void Listener::SendQueued(Connection& connection) {
  while (!connection.output.empty()) {
    Frame& next = connection.output.front();
    const ssize_t count =
        ::send(connection.fd, next.rest.data(), next.rest.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
    if (count < 0) {
      if (errno == EAGAIN) {
        connection.blocked = connection.was_blocked = true;
      } else if (errno != EINTR) {
        ScheduleClose(connection);
        return;
      } else {
        continue;
      }
      return;
    }
    const auto bytes = static_cast<std::size_t>(count);
    sent_ += bytes;
    connection.write_progress.Add(bytes, clock_);
    next.rest.remove_prefix(bytes);
    connection.unsent -= bytes;
    unsent_ -= bytes;
    if (next.rest.empty()) {
      connection.output.pop_front();
    }
  }
  if (std::exchange(connection.was_blocked, false)) {
    changed_.push_back(connection.id);
  }
}

void Listener::SendControl(Connection& connection, std::string_view bytes) {
  if (!connection.output.empty()) {
    return;  // A frame may be half sent, and proves liveness anyway.
  }
  const ssize_t count =
      ::send(connection.fd, bytes.data(), bytes.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
  if (count >= 0 && static_cast<std::size_t>(count) != bytes.size()) {
    ScheduleClose(connection);  // If even these few bytes don't fit, the connection is stuck.
  }
}

void Listener::StayAlive() {
  const auto now = std::chrono::steady_clock::now();
  const bool pings = now - last_ping_ >= kZmtpPingInterval;
  last_ping_ = pings ? now : last_ping_;
  for (const auto& [id, connection] : connections_) {
    if (connection->closing) {
      continue;
    }
    if (!connection->output.empty()) {
      SendQueued(*connection);
    } else if (pings && connection->input.open()) {
      SendControl(*connection, ZmtpPing(connection->input.curve()));
    }
  }
}

std::size_t Listener::unsent(Id to) const {
  const auto found = connections_.find(to);
  return found == connections_.end() ? 0 : found->second->unsent;
}

void Listener::ResumeSending() {
  const std::size_t before = unsent_;
  while (!sending_.empty() && before - unsent_ < kMaxSendBytesPerPoll) {
    const auto found = connections_.find(sending_.front());
    sending_.pop_front();
    if (found != connections_.end()) {
      SendQueued(*found->second);
    }
  }
}

}  // namespace cairn::net
