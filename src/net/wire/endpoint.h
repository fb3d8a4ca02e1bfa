#pragma once
// Finds the IP addresses of hosts in the cluster file, and words the errors that concern an address.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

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

/// Returns the IP addresses of a host, at most 8 of each family, and IPv4 first. Returns kOther with
/// advice if the name is unknown. To dial a host, use HostLookup.
[[nodiscard]] Result<std::vector<std::string>> ResolveAddresses(const std::string& host);
/// Returns the first of these addresses, at which a node of that host listens.
[[nodiscard]] Result<std::string> ResolveAddress(const std::string& host);

/// "tcp://127.0.0.1:5101", "tcp://[::1]:5101".
[[nodiscard]] std::string Endpoint(const std::string& host, std::uint16_t port);

/// The sentence for a bind that failed with `error` (an errno). `setting` names what to change
/// in the cluster file.
[[nodiscard]] std::string BindFailure(const std::string& endpoint, int error,
                                      const std::string& setting);

}  // namespace cairn::net
