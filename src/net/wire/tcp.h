#pragma once
// Kernel sockets: a listening socket, and the options and addresses of connections.

#include <sys/socket.h>

#include <cstddef>
#include <cstdint>
#include <string>

#include "base/common/status.h"

namespace cairn::net {

/// Returns a non-blocking listening socket. Other, with the address and what to do, if that fails.
/// `setting` names what to change in the cluster file ("peer_port").
[[nodiscard]] Result<int> ListenAt(const std::string& host, std::uint16_t port,
                                   const std::string& setting);
/// Returns a non-blocking socket that has begun to connect, or -1. If the connection fails, so does the first send.
[[nodiscard]] int StartConnection(const std::string& host, std::uint16_t port);
/// Sets options: small messages are sent at once, and a peer that disappears silently is detected.
void TuneConnection(int fd);
/// So many bytes show that a transfer advances. The pings of a second and their answers are fewer.
inline constexpr std::uint64_t kProgressBytes = 512;
struct TcpCounters {
  std::uint64_t received = 0;      ///< Bytes that have arrived.
  std::uint64_t acknowledged = 0;  ///< Bytes that the other side's kernel has confirmed.
  std::uint32_t round_trip = 0;    ///< Microseconds.
};
/// Returns the kernel's counters for a connection, or zeros if `fd` is no connection or the system has
/// no counters, as under qemu-user.
[[nodiscard]] TcpCounters CountersOf(int fd);
/// The kernel queues little unsent data for the connection, so that the caller can count the rest.
void QueueLittle(int fd);
/// The port of an IP address; 0 for an address of another family.
[[nodiscard]] std::uint16_t PortOf(const sockaddr_storage& address);
/// An IP address as text for people.
[[nodiscard]] std::string AddressText(const sockaddr_storage& address, socklen_t size);
/// The same with the port: "address:port".
[[nodiscard]] std::string EndpointText(const sockaddr_storage& address, socklen_t size);

/// Raises this process's limit on open files as far as the system allows, because each connection
/// takes one. It is no error if that fails.
void RaiseFileLimit();
/// How many files this process may have open now.
[[nodiscard]] std::size_t FileLimit();

}  // namespace cairn::net
