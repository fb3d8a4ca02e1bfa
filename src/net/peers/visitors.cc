#include "net/peers/visitors.h"

#include <sys/socket.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "net/wire/tcp.h"

namespace cairn::net {
namespace {

constexpr const char* kUnknownAddress = "an unknown address";
// Both lanes of eight peers may connect at the same time.
constexpr std::size_t kFewestStrangers = 16;
// Unauthenticated connections may use this fraction of the process's limit on open files.
constexpr std::size_t kStrangersPart = 8;
// An incomplete frame is slow once it has progressed for 20 ms, and stalled after 2 s of silence.
constexpr Micros kSlowFrame = 20'000;
constexpr Micros kStalledFrame = 2 * kSecond;

}  // namespace

Visitors::Visitors(std::uint16_t port)
    : port_(port),
      most_strangers_(std::clamp(FileLimit() / kStrangersPart, kFewestStrangers, kMostStrangers)) {}

// ZeroMQ's events arrive late, so the descriptor may already be closed or reused.
Visitors::Visitor Visitors::Identify(int fd) const {
  sockaddr_storage own{};
  sockaddr_storage other{};
  socklen_t own_size = sizeof own;
  socklen_t other_size = sizeof other;
  if (::getsockname(fd, reinterpret_cast<sockaddr*>(&own), &own_size) != 0 ||
      PortOf(own) != port_ ||
      ::getpeername(fd, reinterpret_cast<sockaddr*>(&other), &other_size) != 0) {
    return {.remote = kUnknownAddress, .source = kUnknownAddress};
  }
  return {.remote = AddressText(other, other_size), .source = EndpointText(other, other_size)};
}

void Visitors::Accepted(int fd) {
  Closed(fd);
  Visitor& visitor = visitors_[fd] = Identify(fd);
  visitor.stranger = ++last_stranger_;
  strangers_.Add(visitor.stranger, visitor.remote);
  descriptors_.emplace(visitor.stranger, fd);
  if (strangers_.count() > most_strangers_) {
    CutOff(descriptors_.at(strangers_.First()));
  }
}

void Visitors::Closed(int fd) {
  Uncount(fd);
  visitors_.erase(fd);
  rejected_.erase(fd);
}

void Visitors::Reject(int fd) {
  rejected_.insert(fd);
  CutOff(fd);
}

void Visitors::Trust(int fd, std::string_view user, NodeId node) {
  if (const auto found = visitors_.find(fd); found != visitors_.end()) {
    found->second.user = user;
    found->second.node = node;
    found->second.has_delivered = true;
    Uncount(fd);
  }
}

std::map<NodeId, Micros> Visitors::SlowSenders(Micros now) {
  std::map<NodeId, Micros> senders;
  for (auto& [fd, visitor] : visitors_) {
    const std::uint64_t received = visitor.node == 0 ? 0 : CountersOf(fd).received;
    if (std::exchange(visitor.has_delivered, false)) {
      visitor.received = received;
      visitor.frame_since = visitor.progress_at = 0;
    } else if (received >= visitor.received + kProgressBytes) {
      visitor.received = received;
      visitor.progress_at = now;
      visitor.frame_since = visitor.frame_since == 0 ? now : visitor.frame_since;
    }
    if (visitor.progress_at >= visitor.frame_since + kSlowFrame &&
        now < visitor.progress_at + kStalledFrame) {
      senders[visitor.node] = std::max(senders[visitor.node], visitor.progress_at);
    }
  }
  return senders;
}

void Visitors::Expel(const std::function<bool(std::string_view)>& is_admitted) {
  for (const auto& [fd, visitor] : visitors_) {
    if (!visitor.user.empty() && !is_admitted(visitor.user)) {
      CutOff(fd);
    }
  }
}

void Visitors::Uncount(int fd) {
  const auto found = visitors_.find(fd);
  if (found != visitors_.end() && found->second.stranger != 0) {
    const Strangers::Id stranger = std::exchange(found->second.stranger, 0);
    strangers_.Remove(stranger, found->second.remote);
    descriptors_.erase(stranger);
  }
}

void Visitors::CutOff(int fd) {
  const std::string source = Identify(fd).source;
  if (source != kUnknownAddress && source == visitors_.at(fd).source) {
    (void)::shutdown(fd, SHUT_RDWR);
  }
  Uncount(fd);
}

void Visitors::Weigh() {
  std::vector<std::pair<std::uint64_t, int>> senders;
  senders.reserve(descriptors_.size());
  for (const auto& [stranger, fd] : descriptors_) {
    senders.emplace_back(CountersOf(fd).received, fd);
  }
  std::ranges::sort(senders);
  std::uint64_t sum = 0;
  for (const auto& [bytes, fd] : senders) {
    sum += bytes;
    if (sum > kMostStrangerBytes) {
      CutOff(fd);
    }
  }
}

std::string Visitors::RemoteOf(int fd) const {
  const auto found = visitors_.find(fd);
  return found == visitors_.end() ? kUnknownAddress : found->second.remote;
}

std::string Visitors::SourceOf(int fd) const {
  const auto found = visitors_.find(fd);
  return found == visitors_.end() ? kUnknownAddress : found->second.source;
}

}  // namespace cairn::net
