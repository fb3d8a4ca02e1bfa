#include "cli/dev/held_ports.h"

#include <netinet/in.h>
#include <sys/socket.h>

#include <cerrno>
#include <utility>

namespace cairn::cli {
namespace {

storage::FileDescriptor NewPortHolder() {
  return storage::FileDescriptor(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
}

bool BindToLoopback(int holder, std::uint16_t port) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  return ::bind(holder, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0;
}

bool AllowListener(int holder) {
  const int yes = 1;
  return ::setsockopt(holder, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes) == 0;
}

}  // namespace

Result<std::uint16_t> HeldPorts::Choose() {
  storage::FileDescriptor holder = NewPortHolder();
  sockaddr_in address{};
  socklen_t size = sizeof address;
  // With SO_REUSEADDR set before the bind, the kernel could pick another process's reserved port.
  if (!holder.valid() || !BindToLoopback(holder.get(), 0) || !AllowListener(holder.get()) ||
      ::getsockname(holder.get(), reinterpret_cast<sockaddr*>(&address), &size) != 0) {
    return Status::Other("can't get a free port at 127.0.0.1: " + storage::ErrnoText(errno));
  }
  sockets_.push_back(std::move(holder));
  return ntohs(address.sin_port);
}

bool HeldPorts::Hold(std::uint16_t port) {
  if (port == 0) {
    return true;
  }
  storage::FileDescriptor holder = NewPortHolder();
  if (!holder.valid() || !AllowListener(holder.get()) || !BindToLoopback(holder.get(), port)) {
    return errno != EADDRINUSE;
  }
  sockets_.push_back(std::move(holder));
  return true;
}

}  // namespace cairn::cli
