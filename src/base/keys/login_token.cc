#include "base/keys/login_token.h"

#include <sodium.h>

#include <array>

#include "base/common/printable.h"
#include "base/keys/key_file.h"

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

std::optional<std::string> DecodeTokenHex(std::string_view hex) {
  std::string bytes(hex.size() / 2, '\0');
  return sodium_hex2bin(reinterpret_cast<unsigned char*>(bytes.data()), bytes.size(), hex.data(),
                        hex.size(), nullptr, nullptr, nullptr) == 0
             ? std::optional(bytes)
             : std::nullopt;
}

}  // namespace

std::string MakeLoginToken(std::string_view name, std::string_view password,
                           const Hash& password_hash) {
  std::string cipher(password);
  ApplyLoginCipher(password_hash, &cipher);
  // Clients send the token in a header, which can't hold every name.
  return (CheckName(name).ok() ? std::string(name) : "=" + HexEncode(name)) + "." +
         HexEncode(cipher);
}

std::optional<std::string> DecryptLoginToken(
    std::string_view token,
    const std::function<std::optional<Hash>(std::string_view name)>& find_hash) {
  const std::size_t dot = token.rfind('.');
  const std::string_view name = token.substr(0, dot);
  const std::optional<Hash> hash = dot == std::string_view::npos ? std::nullopt
                                   : name.starts_with('=')
                                       ? find_hash(DecodeTokenHex(name.substr(1)).value_or(""))
                                       : find_hash(name);
  std::optional<std::string> password = hash ? DecodeTokenHex(token.substr(dot + 1)) : std::nullopt;
  if (!password) {
    return std::nullopt;
  }
  ApplyLoginCipher(*hash, &*password);
  return password;
}

}  // namespace cairn::keys
