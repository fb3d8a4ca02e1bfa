#pragma once
// Signatures by Ed25519 (RFC 8032), by libsodium: only the .cc of this file knows that.

#include <array>
#include <cstdint>
#include <string_view>

#include "base/common/signers.h"

namespace cairn::chain {

/// The secret half of a key: 32 random bytes.
using SignerSeed = std::array<std::uint8_t, 32>;
using Signature = std::array<std::uint8_t, 64>;

[[nodiscard]] SignerKey PublicHalf(const SignerSeed& seed);
[[nodiscard]] Signature Sign(const SignerSeed& seed, std::string_view message);
/// False for every signature by a weak key.
[[nodiscard]] bool IsSignedBy(const SignerKey& key, std::string_view message,
                              std::string_view signature);

}  // namespace cairn::chain
