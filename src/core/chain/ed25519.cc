#include "core/chain/ed25519.h"

#include <sodium.h>

#include "base/common/check.h"

namespace cairn::chain {
namespace {

static_assert(sizeof(SignerSeed) == crypto_sign_SEEDBYTES);
static_assert(sizeof(SignerKey::bytes) == crypto_sign_PUBLICKEYBYTES);
static_assert(sizeof(Signature) == crypto_sign_BYTES);

const unsigned char* AsUnsignedChars(std::string_view bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.data());
}

struct KeyPair {
  SignerKey key;
  std::array<unsigned char, crypto_sign_SECRETKEYBYTES> secret{};
};

KeyPair DeriveKeyPair(const SignerSeed& seed) {
  KeyPair pair;
  CAIRN_CHECK(crypto_sign_seed_keypair(pair.key.bytes.data(), pair.secret.data(), seed.data()) == 0,
              "every seed makes a key");
  return pair;
}

}  // namespace

SignerKey DerivePublicKey(const SignerSeed& seed) { return DeriveKeyPair(seed).key; }

Signature Sign(const SignerSeed& seed, std::string_view message) {
  Signature signature;
  CAIRN_CHECK(crypto_sign_detached(signature.data(), nullptr, AsUnsignedChars(message),
                                   message.size(), DeriveKeyPair(seed).secret.data()) == 0,
              "a key signs every message");
  return signature;
}

bool IsSignedBy(const SignerKey& key, std::string_view message, std::string_view signature) {
  return !key.IsWeak() && signature.size() == sizeof(Signature) &&
         crypto_sign_verify_detached(AsUnsignedChars(signature), AsUnsignedChars(message),
                                     message.size(), key.bytes.data()) == 0;
}

}  // namespace cairn::chain
