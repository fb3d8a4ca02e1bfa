#include "base/keys/login_token.h"

#include <sodium.h>

#include <array>

#include "base/common/printable.h"
#include "base/keys/key.h"

namespace cairn::keys {
namespace {

/// Encrypts or decrypts in place. A constant nonce is safe because each key encrypts one password.
void ApplyLoginCipher(const Hash& password_hash, std::string* text) {
  InitSodium();
  std::array<unsigned char, crypto_stream_KEYBYTES> key{};
  crypto_kdf_derive_from_key(key.data(), key.size(), 1, "cairnlog", password_hash.bytes.data());
  const std::array<unsigned char, crypto_stream_NONCEBYTES> nonce{};
  auto* const bytes = reinterpret_cast<unsigned char*>(text->data());
  crypto_stream_xor(bytes, bytes, text->size(), nonce.data(), key.data());
}

}  // namespace

std::string MakeLoginToken(std::string_view name, std::string_view password,
                           const Hash& password_hash) {
  std::string cipher(password);
  ApplyLoginCipher(password_hash, &cipher);
  return std::string(name) + "." + HexEncode(cipher);
}

std::optional<std::string> DecryptLoginToken(
    std::string_view token,
    const std::function<std::optional<Hash>(std::string_view name)>& find_hash) {
  const std::size_t dot = token.rfind('.');
  const std::optional<Hash> hash =
      dot == std::string_view::npos ? std::nullopt : find_hash(token.substr(0, dot));
  if (!hash) {
    return std::nullopt;
  }
  const std::string_view hex = token.substr(dot + 1);
  std::string password(hex.size() / 2, '\0');
  if (sodium_hex2bin(reinterpret_cast<unsigned char*>(password.data()), password.size(), hex.data(),
                     hex.size(), nullptr, nullptr, nullptr) != 0) {
    return std::nullopt;
  }
  ApplyLoginCipher(*hash, &password);
  return password;
}

}  // namespace cairn::keys
