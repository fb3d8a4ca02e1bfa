#pragma once
// Finds the IP addresses of hosts in the cluster file, and words the errors that concern an address.

#include <cstdint>
#include <optional>
#include <string>

#include "base/common/status.h"
#include "base/common/types.h"
#include "base/keys/key.h"

namespace cairn::net {

/// An address at which another node listens for its peers, and its key there.
struct PeerAddress {
  NodeId id = 0;
  std::string host;  ///< Empty: the node is admitted, and not dialled.
  std::uint16_t peer_port = 0;
  std::optional<keys::PublicKey> key = std::nullopt;

  friend bool operator==(const PeerAddress&, const PeerAddress&) = default;
};

/// The keys of an encrypted link, seen from the side that connects.
struct DialKeys {
  keys::LinkKeys own;
  keys::PublicKey server;  ///< Nobody else can answer.
};

/// The IP address of a host name (or address), IPv4 if there is one.
/// Other, with what to do, if the name is unknown.
[[nodiscard]] Result<std::string> ResolveAddress(const std::string& host);

/// Whether the IP address accepts a TCP connection within 200 ms. The kernel accepts it even while the
/// listening process is stalled.
[[nodiscard]] bool IsListening(const std::string& address, std::uint16_t port);

/// "tcp://127.0.0.1:5101", "tcp://[::1]:5101".
[[nodiscard]] std::string Endpoint(const std::string& host, std::uint16_t port);

/// The sentence for a bind that failed with `error` (an errno). `setting` names what to change
/// in the cluster file.
[[nodiscard]] std::string BindFailure(const std::string& endpoint, int error,
                                      const std::string& setting);

}  // namespace cairn::net
