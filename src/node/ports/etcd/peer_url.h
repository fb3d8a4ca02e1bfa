#pragma once
// Parses the peer URLs with which etcd's clients give the address of a member.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace cairn::ports::etcd {

struct PeerUrl {
  std::string host = {};  ///< In lower case, and without brackets.
  std::uint16_t port = 0;

  friend bool operator==(const PeerUrl&, const PeerUrl&) = default;
};

/// Parses "http://HOST:PORT", or returns nullopt if the port is missing or anything follows it.
/// "https" is accepted but has no effect: the nodes' keys decide whether links are encrypted.
[[nodiscard]] std::optional<PeerUrl> ParsePeerUrl(std::string_view url);

}  // namespace cairn::ports::etcd
