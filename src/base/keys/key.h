#pragma once
// Curve25519 key pairs (RFC 7748) for links that use ZeroMQ's CURVE. The public key identifies a
// node or a client, and the secret key authenticates it.

#include <array>
#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/common/types.h"

namespace cairn::keys {

inline constexpr std::size_t kKeyBytes = 32;

/// Initializes libsodium's randomness and its processor-specific code. Every entry point of the
/// binary and the client library calls this; only the first call has an effect.
void InitSodium();

struct PublicKey {
  std::array<std::uint8_t, kKeyBytes> bytes{};

  friend auto operator<=>(const PublicKey&, const PublicKey&) = default;
  /// Returns 44 characters of base64 (RFC 4648).
  [[nodiscard]] std::string ToBase64() const;
};
/// Reverses PublicKey::ToBase64. Returns nullopt for any other text.
[[nodiscard]] std::optional<PublicKey> ParsePublicKey(std::string_view text);

/// A secret key, which is wiped from memory on destruction.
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

/// Returns a random secret for an HTTP client, as 64 hexadecimal digits.
[[nodiscard]] std::string NewToken();

/// Returns the first 16 bytes of the key, which identify its holder in the chain.
[[nodiscard]] Author AuthorOf(const PublicKey& key);

}  // namespace cairn::keys
