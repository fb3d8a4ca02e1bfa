#include "net/peers/connection_tracker.h"

#include <sys/socket.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "net/wire/tcp.h"

namespace cairn::net {
namespace {

constexpr const char* kUnknownAddress = "an unknown address";
// Both lanes of eight peers may connect at the same time.
constexpr std::size_t kMinUnauthenticatedLimit = 16;
// Unauthenticated connections may use this fraction of the process's limit on open files.
constexpr std::size_t kFileLimitDivisor = 8;
// An incomplete frame is slow once it has progressed for 20 ms, and stalled after 2 s of silence.
constexpr Micros kSlowFrameThreshold = 20'000;
constexpr Micros kStalledFrameTimeout = 2 * kSecond;

}  // namespace

ConnectionTracker::ConnectionTracker(std::uint16_t port)
    : port_(port),
      max_unauthenticated_(std::clamp(FileLimit() / kFileLimitDivisor, kMinUnauthenticatedLimit,
                                      kMaxUnauthenticated)) {}

// ZeroMQ's events arrive late, so the descriptor may already be closed or reused.
ConnectionTracker::Connection ConnectionTracker::Identify(int fd) const {
  sockaddr_storage own{};
  sockaddr_storage other{};
  socklen_t own_size = sizeof own;
  socklen_t other_size = sizeof other;
  if (::getsockname(fd, reinterpret_cast<sockaddr*>(&own), &own_size) != 0 ||
      PortOf(own) != port_ ||
      ::getpeername(fd, reinterpret_cast<sockaddr*>(&other), &other_size) != 0) {
    return {.remote = kUnknownAddress, .remote_endpoint = kUnknownAddress};
  }
  return {.remote = FormatIpAddress(other, other_size),
          .remote_endpoint = FormatIpEndpoint(other, other_size)};
}

void ConnectionTracker::OnAccepted(int fd) {
  OnClosed(fd);
  Connection& connection = connections_[fd] = Identify(fd);
  connection.unauthenticated_id = ++last_id_;
  unauthenticated_.Add(connection.unauthenticated_id, connection.remote);
  unauthenticated_fds_.emplace(connection.unauthenticated_id, fd);
  if (unauthenticated_.count() > max_unauthenticated_) {
    Disconnect(unauthenticated_fds_.at(unauthenticated_.NextToEvict()));
  }
}

void ConnectionTracker::OnClosed(int fd) {
  RemoveUnauthenticated(fd);
  connections_.erase(fd);
  rejected_.erase(fd);
}

void ConnectionTracker::Reject(int fd) {
  rejected_.insert(fd);
  Disconnect(fd);
}

void ConnectionTracker::MarkAuthenticated(int fd, std::string_view user, NodeId node) {
  if (const auto found = connections_.find(fd); found != connections_.end()) {
    found->second.user = user;
    found->second.node = node;
    found->second.has_delivered = true;
    RemoveUnauthenticated(fd);
  }
}

std::map<NodeId, Micros> ConnectionTracker::SlowSenders(Micros now) {
  std::map<NodeId, Micros> senders;
  for (auto& [fd, connection] : connections_) {
    const std::uint64_t received = connection.node == 0 ? 0 : CountersOf(fd).received;
    if (std::exchange(connection.has_delivered, false)) {
      connection.received = received;
      connection.frame_since = connection.progress_at = 0;
    } else if (received >= connection.received + kProgressBytes) {
      connection.received = received;
      connection.progress_at = now;
      connection.frame_since = connection.frame_since == 0 ? now : connection.frame_since;
    }
    if (connection.progress_at >= connection.frame_since + kSlowFrameThreshold &&
        now < connection.progress_at + kStalledFrameTimeout) {
      senders[connection.node] = std::max(senders[connection.node], connection.progress_at);
    }
  }
  return senders;
}

void ConnectionTracker::DisconnectRevoked(
    const std::function<bool(std::string_view)>& is_admitted) {
  for (const auto& [fd, connection] : connections_) {
    if (!connection.user.empty() && !is_admitted(connection.user)) {
      Disconnect(fd);
    }
  }
}

void ConnectionTracker::RemoveUnauthenticated(int fd) {
  const auto found = connections_.find(fd);
  if (found != connections_.end() && found->second.unauthenticated_id != 0) {
    const UnauthenticatedSet::Id id = std::exchange(found->second.unauthenticated_id, 0);
    unauthenticated_.Remove(id, found->second.remote);
    unauthenticated_fds_.erase(id);
  }
}

void ConnectionTracker::Disconnect(int fd) {
  const std::string source = Identify(fd).remote_endpoint;
  if (source != kUnknownAddress && source == connections_.at(fd).remote_endpoint) {
    (void)::shutdown(fd, SHUT_RDWR);
  }
  RemoveUnauthenticated(fd);
}

void ConnectionTracker::EnforceByteLimit() {
  std::vector<std::pair<std::uint64_t, int>> senders;
  senders.reserve(unauthenticated_fds_.size());
  for (const auto& [id, fd] : unauthenticated_fds_) {
    senders.emplace_back(CountersOf(fd).received, fd);
  }
  std::ranges::sort(senders);
  std::uint64_t sum = 0;
  for (const auto& [bytes, fd] : senders) {
    sum += bytes;
    if (sum > kMaxUnauthenticatedBytes) {
      Disconnect(fd);
    }
  }
}

std::string ConnectionTracker::RemoteAddressOf(int fd) const {
  const auto found = connections_.find(fd);
  return found == connections_.end() ? kUnknownAddress : found->second.remote;
}

std::string ConnectionTracker::RemoteEndpointOf(int fd) const {
  const auto found = connections_.find(fd);
  return found == connections_.end() ? kUnknownAddress : found->second.remote_endpoint;
}

}  // namespace cairn::net
