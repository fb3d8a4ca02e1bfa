#include "net/wire/local_user.h"

#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <cstdint>
#include <cstdio>
#include <cstring>
#include <fstream>
#include <mutex>
#include <optional>
#include <sstream>
#include <string>
#include <system_error>

#include "base/common/return_if_error.h"
#include "base/system/file.h"
#include "net/wire/tcp.h"

namespace cairn::net {
namespace {

// Linux gives the loopback interface this index in every network namespace. A lookup that names the
// interface also finds the sockets that are bound to it.
constexpr std::uint32_t kLoopbackInterface = 1;
constexpr uid_t kDefaultOverflowUser = 65534;
// Limits the time of one search in /proc/net to about 0.1 s.
constexpr int kMaxSocketTableRows = 100'000;

struct SocketOwner {
  uid_t user = 0;
  std::uint64_t inode = 0;  // A socket that no process holds has none, and may appear as root's.
};

/// Returns the id that Linux reports for all users whom this process's user namespace does not map,
/// or nullopt if the namespace maps all users.
std::optional<uid_t> ReadUnmappedUser() {
  std::uint64_t inside = 0;
  std::uint64_t outside = 0;
  std::uint64_t count = 0;
  std::ifstream("/proc/self/uid_map") >> inside >> outside >> count;
  if (count == UINT32_MAX) {
    return std::nullopt;
  }
  uid_t user = 0;
  return std::ifstream("/proc/sys/kernel/overflowuid") >> user ? user : kDefaultOverflowUser;
}

void CopyIpAddress(const sockaddr_storage& address, std::uint32_t* to) {
  if (address.ss_family == AF_INET6) {
    std::memcpy(to, &reinterpret_cast<const sockaddr_in6&>(address).sin6_addr, sizeof(in6_addr));
  } else {
    *to = reinterpret_cast<const sockaddr_in&>(address).sin_addr.s_addr;
  }
}

Status SockDiagFailure(int error) {
  return Status::Other(error == ENOENT ? "sock_diag finds no such socket on this machine"
                                       : "sock_diag: " + std::generic_category().message(error));
}

/// Linux resolves IPv4-mapped addresses.
Result<SocketOwner> AskSockDiag(const sockaddr_storage& source, const sockaddr_storage& target) {
  // One socket serves the whole process, so that lookups still work when descriptors run out.
  static int netlink = -1;
  static std::mutex mutex;
  const std::lock_guard lock(mutex);
  if (netlink < 0) {
    netlink = ::socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
  }
  if (netlink < 0) {
    return SockDiagFailure(errno);
  }
  struct {
    nlmsghdr header;
    inet_diag_req_v2 body;
  } request{};
  request.header.nlmsg_len = sizeof request;
  request.header.nlmsg_type = SOCK_DIAG_BY_FAMILY;
  request.header.nlmsg_flags = NLM_F_REQUEST;
  request.body.sdiag_family = static_cast<std::uint8_t>(source.ss_family);
  request.body.sdiag_protocol = IPPROTO_TCP;
  inet_diag_sockid& id = request.body.id;
  id.idiag_sport = htons(PortOf(source));
  id.idiag_dport = htons(PortOf(target));
  CopyIpAddress(source, id.idiag_src);
  CopyIpAddress(target, id.idiag_dst);
  id.idiag_if = kLoopbackInterface;
  id.idiag_cookie[0] = id.idiag_cookie[1] = INET_DIAG_NOCOOKIE;

  struct {
    nlmsghdr header;
    union {
      inet_diag_msg found;
      nlmsgerr failure;
    };
  } reply{};
  // Linux queues its only reply before `send` returns. `recv` drops the trailing attributes.
  if (::send(netlink, &request, sizeof request, 0) < 0 ||
      ::recv(netlink, &reply, sizeof reply, MSG_DONTWAIT) < 0) {
    return SockDiagFailure(errno);
  }
  if (reply.header.nlmsg_type != SOCK_DIAG_BY_FAMILY) {
    return SockDiagFailure(-reply.failure.error);
  }
  // If the socket is gone, Linux returns any listener at its address instead.
  return SocketOwner{reply.found.idiag_uid,
                     reply.found.id.idiag_dport == id.idiag_dport ? reply.found.idiag_inode : 0};
}

/// Returns the address and port in the format of /proc/net/tcp6 or /proc/net/tcp. An IPv6 socket
/// shows an IPv4 address in mapped form. The result for IPv6 matches no row of /proc/net/tcp.
std::string SocketTableField(const sockaddr_storage& address, bool is_tcp6) {
  std::array<std::uint32_t, 4> words = {0, 0, htonl(0xffff), 0};
  CopyIpAddress(address, address.ss_family == AF_INET6 ? words.data() : &words[3]);
  const bool is_ipv4 = words[0] == 0 && words[1] == 0 && words[2] == htonl(0xffff);
  std::array<char, 48> field{};
  std::snprintf(field.data(), field.size(), "%08X%08X%08X%08X:%04X", words[0], words[1], words[2],
                words[3], PortOf(address));
  return field.data() + (is_ipv4 && !is_tcp6 ? 24 : 0);
}

std::optional<SocketOwner> SearchSocketTables(const sockaddr_storage& source,
                                              const sockaddr_storage& target) {
  int rows_left = kMaxSocketTableRows;
  // Each table is read twice, because a read may skip a row while other sockets close.
  for (const bool is_tcp6 : {false, true, false, true}) {
    const std::string ends =
        ": " + SocketTableField(source, is_tcp6) + " " + SocketTableField(target, is_tcp6) + " ";
    std::ifstream table(is_tcp6 ? "/proc/net/tcp6" : "/proc/net/tcp");
    for (std::string row; --rows_left > 0 && std::getline(table, row);) {
      if (const std::size_t at = row.find(ends); at != std::string::npos) {
        std::istringstream fields(row.substr(at + ends.size()));
        std::string skipped;
        uid_t user = 0;
        std::uint64_t inode = 0;
        fields >> skipped >> skipped >> skipped >> skipped >> user >> skipped >> inode;
        return SocketOwner{user, inode};
      }
    }
  }
  return std::nullopt;
}

/// Returns the owner of the socket at `source` that is connected to `target`, or listens if that is
/// all zeros. Returns kUnavailable if the socket is closed.
Result<uid_t> OwnerOfSocket(const sockaddr_storage& source, const sockaddr_storage& target) {
  static const std::optional<uid_t> unmapped = ReadUnmappedUser();
  static std::atomic<bool> has_sock_diag = false;
  Result<SocketOwner> owner = AskSockDiag(source, target);
  if (owner.ok()) {
    has_sock_diag = true;
  } else if (!has_sock_diag) {
    const std::optional<SocketOwner> listed = SearchSocketTables(source, target);
    owner = listed
                ? Result<SocketOwner>(*listed)
                : Status::Other(owner.status().message() + ", and /proc/net/tcp lacks the socket");
  }
  CAIRN_RETURN_IF_ERROR(owner.status());
  if (owner->inode == 0) {
    return Status::Unavailable("the other side has closed the connection");
  }
  if (owner->user == unmapped) {
    return Status::Other("the owner has no id in the node's user namespace");
  }
  return owner->user;
}

}  // namespace

Status CheckLocalUser(int fd, const std::vector<std::string>& paths) {
  sockaddr_storage own{};
  sockaddr_storage other{};
  socklen_t own_size = sizeof own;
  socklen_t other_size = sizeof other;
  if (::getsockname(fd, reinterpret_cast<sockaddr*>(&own), &own_size) != 0 ||
      ::getpeername(fd, reinterpret_cast<sockaddr*>(&other), &other_size) != 0) {
    return Status::Unavailable("the connection is closed");
  }
  const Result<uid_t> owner = OwnerOfSocket(other, own);
  const auto owns = [&owner](const std::string& path) {
    struct stat file{};
    return ::lstat(path.c_str(), &file) == 0 && file.st_uid == owner.value();
  };
  if (owner.ok()
          ? owner.value() == 0 || owner.value() == ::geteuid() || std::ranges::any_of(paths, owns)
          : owner.status().code() == Code::kUnavailable) {
    return owner.status();
  }
  if (!owner.ok() && ::getpeername(fd, reinterpret_cast<sockaddr*>(&other), &other_size) != 0) {
    return Status::Unavailable("the connection was reset during the lookup");
  }
  return Status::Denied(
      "without keys, this cluster serves only " +
      (::geteuid() == 0 ? "root" : "user " + std::to_string(::geteuid()) + " and root") + ", and " +
      (owner.ok() ? "this connection belongs to user " + std::to_string(owner.value())
                  : "the owner of this connection is unknown (" + owner.status().message() + ")") +
      ". To admit other users, add keys with `cairn keys init`, or write insecure = true in "
      "[cluster] and restart the nodes");
}

std::string PeerSocketName(int fd) {
  sockaddr_storage own{};
  sockaddr_storage other{};
  socklen_t size = sizeof own;  // Both addresses have the same family.
  if (::getsockname(fd, reinterpret_cast<sockaddr*>(&own), &size) != 0 ||
      ::getpeername(fd, reinterpret_cast<sockaddr*>(&other), &size) != 0) {
    return "";
  }
  const Result<SocketOwner> owner = AskSockDiag(other, own);
  return owner.ok() && owner->inode != 0 ? "socket:[" + std::to_string(owner->inode) + "]" : "";
}

Status CheckUserLookup() {
  const Result<int> listening = ListenAt("127.0.0.1", 0, "");
  const system::FileDescriptor probe(listening.ok() ? listening.value() : -1);
  sockaddr_storage address{};
  socklen_t size = sizeof address;
  if (::getsockname(probe.get(), reinterpret_cast<sockaddr*>(&address), &size) != 0) {
    return Status::Ok();  // If the node's ports fail too, their errors are more helpful.
  }
  // A system that reports root for every socket would admit everybody, so root gives the probe away.
  const uid_t user = ::geteuid() == 0 && ::fchown(probe.get(), 1, 1) == 0 ? 1 : ::geteuid();
  const Result<uid_t> owner = OwnerOfSocket(address, {});
  return owner.ok() && owner.value() != user ? Status::Other("it reports a wrong user")
                                             : owner.status();
}

}  // namespace cairn::net
