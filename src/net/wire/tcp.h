#pragma once
// Helpers for plain TCP sockets: listening, connecting, options, counters and addresses.

#include <sys/socket.h>

#include <cstddef>
#include <cstdint>
#include <string>

#include "base/common/status.h"

namespace cairn::net {

/// Returns a non-blocking listening socket, or kOther with the address and advice. `setting` is the
/// port's name in the cluster file, such as "peer_port", for the error message.
[[nodiscard]] Result<int> ListenAt(const std::string& host, std::uint16_t port,
                                   const std::string& setting);
/// Returns a non-blocking socket that has begun to connect to the IP address, or -1. The first send
/// reports failure, and `poll` then reports more than POLLOUT.
[[nodiscard]] int StartConnection(const std::string& address, std::uint16_t port);
/// Whether the IP address accepts a TCP connection within 200 ms. The kernel accepts it even while the
/// listening process is stalled.
[[nodiscard]] bool IsListening(const std::string& address, std::uint16_t port);
/// Sets TCP_NODELAY, and the keep-alive and timeout options that detect a vanished peer.
void TuneConnection(int fd);
/// The bytes that count as progress of a transfer. One second's pings and pongs are fewer.
inline constexpr std::uint64_t kProgressBytes = 512;
struct TcpCounters {
  std::uint64_t received = 0;      ///< Bytes that have arrived.
  std::uint64_t acknowledged = 0;  ///< Bytes that the other side's kernel has confirmed.
  std::uint32_t round_trip = 0;    ///< Microseconds.
};
/// Returns the kernel's counters for a connection, or zeros if `fd` is not a connection or the
/// system has no counters, as under qemu-user.
[[nodiscard]] TcpCounters CountersOf(int fd);
/// Limits the unsent data in the kernel to 128 KiB, so that the caller can account for the rest.
void LimitKernelSendQueue(int fd);
/// Returns the port of an IP address, or 0 for an address of another family.
[[nodiscard]] std::uint16_t PortOf(const sockaddr_storage& address);
/// Returns the IP address in numeric form, or "an unknown address".
[[nodiscard]] std::string FormatIpAddress(const sockaddr_storage& address, socklen_t size);
/// Returns "address:port".
[[nodiscard]] std::string FormatIpEndpoint(const sockaddr_storage& address, socklen_t size);

/// Raises this process's limit on open files as far as the system allows, because each connection
/// needs a descriptor. Ignores failure.
void RaiseFileLimit();
/// Returns this process's current limit on open files.
[[nodiscard]] std::size_t FileLimit();

}  // namespace cairn::net
