#include "net/wire/tcp.h"

#include <linux/tcp.h>
#include <netdb.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/resource.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <memory>

#include "base/common/return_if_error.h"
#include "base/system/file.h"
#include "net/wire/endpoint.h"

namespace cairn::net {
namespace {

// A thousand clients may connect at the same time.
constexpr int kBacklog = 1024;
constexpr int kMaxKernelUnsentBytes = 128 * 1024;
constexpr int kKeepAliveIdleSeconds = 5;
constexpr int kKeepAliveIntervalSeconds = 2;
constexpr int kKeepAliveProbes = 3;
constexpr int kTcpAckTimeoutMs = 30'000;

void SetSocketOption(int fd, int level, int name, int value) {
  (void)::setsockopt(fd, level, name, &value, sizeof value);
}

struct FreeAddress {
  void operator()(addrinfo* address) const { ::freeaddrinfo(address); }
};

// Returns null if `address` is not a numeric IP address.
std::unique_ptr<addrinfo, FreeAddress> ParseIpAddress(const std::string& address,
                                                      std::uint16_t port) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV;
  addrinfo* found = nullptr;
  (void)::getaddrinfo(address.c_str(), std::to_string(port).c_str(), &hints, &found);
  return std::unique_ptr<addrinfo, FreeAddress>(found);
}

// With SO_REUSEADDR, a closed connection does not keep a node from listening at its port.
int NewSocket(const addrinfo& address) {
  const int fd = ::socket(address.ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (fd >= 0) {
    SetSocketOption(fd, SOL_SOCKET, SO_REUSEADDR, 1);
  }
  return fd;
}

// Closes the socket, keeps errno, and returns -1.
int CloseAndFail(int fd) {
  const int error = errno;
  if (fd >= 0) {
    ::close(fd);
  }
  errno = error;
  return -1;
}

// Returns -1 and sets errno on failure.
int OpenListeningSocket(const std::string& address, std::uint16_t port) {
  const auto at = ParseIpAddress(address, port);
  if (at == nullptr) {
    errno = EADDRNOTAVAIL;
    return -1;
  }
  const int fd = NewSocket(*at);
  const bool listens =
      fd >= 0 && ::bind(fd, at->ai_addr, at->ai_addrlen) == 0 && ::listen(fd, kBacklog) == 0;
  return listens ? fd : CloseAndFail(fd);
}

}  // namespace

Result<int> ListenAt(const std::string& host, std::uint16_t port, const std::string& setting) {
  const Result<std::string> address = ResolveAddress(host);
  CAIRN_RETURN_IF_ERROR(address.status());
  const int fd = OpenListeningSocket(address.value(), port);
  if (fd < 0) {
    return Status::Other(BindFailure(Endpoint(address.value(), port), errno, setting));
  }
  return fd;
}

int StartConnection(const std::string& address, std::uint16_t port) {
  const auto at = ParseIpAddress(address, port);
  const int fd = at == nullptr ? -1 : NewSocket(*at);
  if (fd >= 0) {
    (void)::connect(fd, at->ai_addr, at->ai_addrlen);
  }
  return fd;
}

bool IsListening(const std::string& address, std::uint16_t port) {
  const system::FileDescriptor probe(StartConnection(address, port));
  pollfd item{probe.get(), POLLOUT, 0};
  return probe.valid() && ::poll(&item, 1, 200) == 1 && item.revents == POLLOUT;
}

TcpCounters CountersOf(int fd) {
  tcp_info info{};
  socklen_t size = sizeof info;
  (void)::getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &size);
  return {info.tcpi_bytes_received, info.tcpi_bytes_acked, info.tcpi_rtt};
}

void LimitKernelSendQueue(int fd) {
  SetSocketOption(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, kMaxKernelUnsentBytes);
}

void TuneConnection(int fd) {
  SetSocketOption(fd, IPPROTO_TCP, TCP_NODELAY, 1);
  SetSocketOption(fd, IPPROTO_TCP, TCP_KEEPIDLE, kKeepAliveIdleSeconds);
  SetSocketOption(fd, IPPROTO_TCP, TCP_KEEPINTVL, kKeepAliveIntervalSeconds);
  SetSocketOption(fd, IPPROTO_TCP, TCP_KEEPCNT, kKeepAliveProbes);
  SetSocketOption(fd, SOL_SOCKET, SO_KEEPALIVE, 1);
  SetSocketOption(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, kTcpAckTimeoutMs);
}

std::string FormatIpAddress(const sockaddr_storage& address, socklen_t size) {
  std::array<char, NI_MAXHOST> text{};
  const int error = ::getnameinfo(reinterpret_cast<const sockaddr*>(&address), size, text.data(),
                                  text.size(), nullptr, 0, NI_NUMERICHOST);
  return error == 0 ? text.data() : "an unknown address";
}

std::uint16_t PortOf(const sockaddr_storage& address) {
  if (address.ss_family == AF_INET6) {
    return ntohs(reinterpret_cast<const sockaddr_in6&>(address).sin6_port);
  }
  return address.ss_family == AF_INET
             ? ntohs(reinterpret_cast<const sockaddr_in&>(address).sin_port)
             : 0;
}

std::string FormatIpEndpoint(const sockaddr_storage& address, socklen_t size) {
  return FormatIpAddress(address, size) + ":" + std::to_string(PortOf(address));
}

void RaiseFileLimit() {
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur < limit.rlim_max) {
    limit.rlim_cur = limit.rlim_max;
    (void)setrlimit(RLIMIT_NOFILE, &limit);
  }
}

std::size_t FileLimit() {
  rlimit limit{};
  return getrlimit(RLIMIT_NOFILE, &limit) == 0 ? limit.rlim_cur : RLIM_INFINITY;
}

}  // namespace cairn::net
