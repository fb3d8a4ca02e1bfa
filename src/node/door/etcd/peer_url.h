#pragma once
// The peer URL by which a client of etcd says where a member is.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace cairn::door::etcd {

struct PeerUrl {
  std::string host = {};  ///< In lower case, and without brackets.
  std::uint16_t port = 0;

  friend bool operator==(const PeerUrl&, const PeerUrl&) = default;
};

/// Reads "http://HOST:PORT". The scheme may be https, and means nothing: the nodes' keys decide whether
/// links are encrypted. Nothing if the port is missing, or if anything follows it.
[[nodiscard]] std::optional<PeerUrl> ParsePeerUrl(std::string_view url);

}  // namespace cairn::door::etcd
