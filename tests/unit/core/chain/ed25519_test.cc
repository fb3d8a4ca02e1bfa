#include "core/chain/ed25519.h"

#include <gtest/gtest.h>

#include "base/common/coding.h"
#include "tests/unit/core/chain/signing.h"

namespace cairn::chain {
namespace {

template <std::size_t kLength>
std::array<std::uint8_t, kLength> FromHex(std::string_view digits) {
  std::array<std::uint8_t, kLength> bytes{};
  for (std::size_t i = 0; i < kLength; ++i) {
    bytes[i] =
        static_cast<std::uint8_t>(std::stoi(std::string(digits.substr(2 * i, 2)), nullptr, 16));
  }
  return bytes;
}

TEST(Ed25519Test, SignsAsInRfc8032) {  // section 7.1, test 1
  const auto seed = FromHex<32>("9d61b19deffd5a60ba844af492ec2cc44449c5697b326919703bac031cae7f60");
  const SignerKey key{
      FromHex<32>("d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a")};
  const auto signature = FromHex<64>(
      "e5564300c360ac729086e2cc806e828a84877f1eb8e5d974d873e065224901555"
      "fb8821590a33bacc61e39701cf9b46bd25bf5f0595bbe24655141438e7a100b");
  EXPECT_EQ(DerivePublicKey(seed), key);
  EXPECT_EQ(Sign(seed, ""), signature);
  EXPECT_TRUE(IsSignedBy(key, "", ViewOf(signature)));
}

TEST(Ed25519Test, AnotherMessageKeyOrSignatureIsRefused) {
  const SignerSeed seed = SeedOf("a");
  const Signature signature = Sign(seed, "message");
  const std::string_view bytes = ViewOf(signature);
  EXPECT_TRUE(IsSignedBy(DerivePublicKey(seed), "message", bytes));
  EXPECT_FALSE(IsSignedBy(DerivePublicKey(seed), "massage", bytes));
  EXPECT_FALSE(IsSignedBy(DerivePublicKey(SeedOf("b")), "message", bytes));
  EXPECT_FALSE(IsSignedBy(DerivePublicKey(seed), "message", bytes.substr(1)));
  for (std::size_t i = 0; i < signature.size(); ++i) {
    Signature changed = signature;
    changed[i] ^= 1;
    EXPECT_FALSE(IsSignedBy(DerivePublicKey(seed), "message", ViewOf(changed))) << i;
  }
}

TEST(Ed25519Test, AWeakKeyThatAcceptsEveryMessageIsRefused) {
  SignerKey identity;
  identity.bytes[0] = 1;
  Signature of_everything{};
  of_everything[0] = 1;
  EXPECT_TRUE(identity.IsWeak());
  EXPECT_FALSE(IsSignedBy(identity, "whatever", ViewOf(of_everything)));
}

}  // namespace
}  // namespace cairn::chain
