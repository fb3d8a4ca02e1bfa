#pragma once
// Types that every layer shares: the identity of a node, the position of a block in the chain, and
// the hash of its content.

#include <array>
#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace cairn {

/// 1 .. kMaxNodes; 0 means "no node".
using NodeId = std::uint32_t;
/// Position in the chain; the genesis block is slot 0.
using Slot = std::uint64_t;
/// One life of a data directory: random, 64 bits, never 0 (design rule R7).
using Incarnation = std::uint64_t;
/// A client session: random, 64 bits. 0 is the cluster itself (genesis, formation).
using ClientId = std::uint64_t;
/// Numbers the requests of one session, from 1.
using Sequence = std::uint64_t;
/// Counts the requests that changed the store. An empty store has revision 1.
using Revision = std::uint64_t;
/// Microseconds: since an arbitrary start (monotonic) or since the Unix epoch (wall), as named.
using Micros = std::uint64_t;
inline constexpr Micros kSecond = 1'000'000;

/// The most nodes that a cluster can have.
inline constexpr NodeId kMaxNodes = 9;

/// A SHA-256 digest (FIPS 180-4).
struct Hash {
  std::array<std::uint8_t, 32> bytes{};

  friend auto operator<=>(const Hash&, const Hash&) = default;

  [[nodiscard]] bool IsZero() const { return *this == Hash{}; }
  /// 64 lower-case hexadecimal digits.
  [[nodiscard]] std::string Hex() const;
};

/// Nothing if the text is not what Hash::Hex returns for some hash.
[[nodiscard]] std::optional<Hash> ParseHash(std::string_view digits);

/// Names who sent a request, by the first bytes of the key that proved it; zero: the links of the
/// cluster had no keys.
struct Author {
  std::array<std::uint8_t, 16> bytes{};

  friend auto operator<=>(const Author&, const Author&) = default;

  [[nodiscard]] bool IsNone() const { return *this == Author{}; }
};

/// Nodes that make a majority of `nodes`.
constexpr std::size_t QuorumOf(std::size_t nodes) { return nodes / 2 + 1; }

/// Returns the only node of a container, or 0 if it has none or several.
template <typename Nodes>
[[nodiscard]] NodeId OnlyNode(const Nodes& nodes) {
  return nodes.size() == 1 ? *nodes.begin() : 0;
}

}  // namespace cairn
