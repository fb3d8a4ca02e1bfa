#pragma once
// The keys of links: a pair for Curve25519 (RFC 7748), as ZeroMQ's CURVE uses it. The public half
// names a node or a client; who holds the secret half is that node or client.

#include <array>
#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/common/types.h"

namespace cairn::keys {

inline constexpr std::size_t kKeyBytes = 32;

/// Lets libsodium find its source of randomness and the fastest code for this processor. Every entry
/// of the program and of the client library calls this; only the first call has an effect.
void InitSodium();

struct PublicKey {
  std::array<std::uint8_t, kKeyBytes> bytes{};

  friend auto operator<=>(const PublicKey&, const PublicKey&) = default;
  /// Base64 (RFC 4648), 44 characters.
  [[nodiscard]] std::string Text() const;
};
/// Nothing if the text is not what PublicKey::Text returns for some key.
[[nodiscard]] std::optional<PublicKey> ParsePublicKey(std::string_view text);

/// The memory is wiped when it is freed.
class SecretKey {
 public:
  SecretKey() = default;
  explicit SecretKey(const std::array<std::uint8_t, kKeyBytes>& secret) : bytes(secret) {}
  SecretKey(const SecretKey&) = default;
  SecretKey& operator=(const SecretKey&) = default;
  ~SecretKey();

  std::array<std::uint8_t, kKeyBytes> bytes{};
};

struct LinkKeys {
  PublicKey public_key;
  SecretKey secret;
};
[[nodiscard]] LinkKeys NewLinkKeys();

/// A secret for clients that speak HTTP: 64 hexadecimal digits.
[[nodiscard]] std::string NewToken();

/// How the chain names the holder of a key: by the first 16 bytes of the key.
[[nodiscard]] Author AuthorOf(const PublicKey& key);

}  // namespace cairn::keys
