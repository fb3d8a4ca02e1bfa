#include "base/keys/key.h"

#include <sodium.h>

#include <algorithm>

#include "base/common/check.h"
#include "base/text/text.h"

namespace cairn::keys {

void InitSodium() {
  static const int result = sodium_init();
  CAIRN_CHECK(result >= 0, "libsodium starts");
}

std::string PublicKey::ToBase64() const {
  return text::Base64({reinterpret_cast<const char*>(bytes.data()), bytes.size()});
}

std::optional<PublicKey> ParsePublicKey(std::string_view text) {
  const std::optional<std::string> raw = text::FromBase64(text);
  PublicKey key;
  if (!raw || raw->size() != key.bytes.size()) {
    return std::nullopt;
  }
  std::copy(raw->begin(), raw->end(), key.bytes.begin());
  return key;
}

SecretKey::~SecretKey() { sodium_memzero(bytes.data(), bytes.size()); }

LinkKeys NewLinkKeys() {
  LinkKeys keys;
  crypto_box_keypair(keys.public_key.bytes.data(), keys.secret.bytes.data());
  return keys;
}

std::string NewToken() {
  Hash random;
  randombytes_buf(random.bytes.data(), random.bytes.size());
  return random.Hex();
}

Author AuthorOf(const PublicKey& key) {
  Author author;
  std::copy_n(key.bytes.begin(), author.bytes.size(), author.bytes.begin());
  return author;
}

}  // namespace cairn::keys
