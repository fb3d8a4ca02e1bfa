#pragma once
// Wraps libsodium's Ed25519 signatures (RFC 8032), so that callers need not include libsodium.

#include <array>
#include <cstdint>
#include <string_view>

#include "base/common/signers.h"

namespace cairn::chain {

/// A private key: 32 random bytes.
using SignerSeed = std::array<std::uint8_t, 32>;
using Signature = std::array<std::uint8_t, 64>;

[[nodiscard]] SignerKey DerivePublicKey(const SignerSeed& seed);
[[nodiscard]] Signature Sign(const SignerSeed& seed, std::string_view message);
/// Verifies a signature. Always returns false for a weak key (SignerKey::IsWeak).
[[nodiscard]] bool IsSignedBy(const SignerKey& key, std::string_view message,
                              std::string_view signature);

}  // namespace cairn::chain
