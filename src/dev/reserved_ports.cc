#include "dev/reserved_ports.h"

#include <netinet/in.h>
#include <sys/socket.h>

#include <cerrno>
#include <utility>

namespace cairn::dev {
namespace {

storage::FileDescriptor NewPortSocket() {
  return storage::FileDescriptor(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
}

bool BindToLoopback(int fd, std::uint16_t port) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  return ::bind(fd, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0;
}

bool AllowAddressReuse(int fd) {
  const int yes = 1;
  return ::setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes) == 0;
}

}  // namespace

Result<std::uint16_t> ReservedPorts::ReserveAny() {
  storage::FileDescriptor fd = NewPortSocket();
  sockaddr_in address{};
  socklen_t size = sizeof address;
  // With SO_REUSEADDR set before the bind, the kernel could pick another process's reserved port.
  if (!fd.valid() || !BindToLoopback(fd.get(), 0) || !AllowAddressReuse(fd.get()) ||
      ::getsockname(fd.get(), reinterpret_cast<sockaddr*>(&address), &size) != 0) {
    return Status::Other("can't get a free port at 127.0.0.1: " + storage::ErrnoText(errno));
  }
  sockets_.push_back(std::move(fd));
  return ntohs(address.sin_port);
}

bool ReservedPorts::Reserve(std::uint16_t port) {
  if (port == 0) {
    return true;
  }
  storage::FileDescriptor fd = NewPortSocket();
  if (!fd.valid() || !AllowAddressReuse(fd.get()) || !BindToLoopback(fd.get(), port)) {
    return errno != EADDRINUSE;
  }
  sockets_.push_back(std::move(fd));
  return true;
}

}  // namespace cairn::dev
