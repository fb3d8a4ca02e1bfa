#include "base/password/password.h"

#include <crypt.h>
#include <sodium.h>

#include <algorithm>
#include <array>
#include <memory>

#include "base/common/check.h"
#include "base/common/coding.h"

namespace cairn::password {
namespace {

constexpr unsigned kCost = 10;
constexpr unsigned kMinCost = 4;
constexpr unsigned kMaxCost = 14;  // About a second.
constexpr std::size_t kMaxPasswordBytes = 72;
constexpr std::size_t kHashBytes = 60;  // "$2a$10$", 22 bytes of salt, 31 bytes of hash.

std::string NewSalt(unsigned cost) {
  std::array<char, 16> random{};
  randombytes_buf(random.data(), random.size());
  std::array<char, CRYPT_GENSALT_OUTPUT_SIZE> salt{};
  CAIRN_CHECK(::crypt_gensalt_rn("$2a$", cost, random.data(), random.size(), salt.data(),
                                 salt.size()) != nullptr,
              "libxcrypt supports bcrypt");
  return salt.data();
}

/// Returns "" if the setting is invalid.
std::string Bcrypt(const std::string& password, const std::string& setting) {
  const auto scratch = std::make_unique<crypt_data>();
  // Older releases of etcd accept longer passwords, and use this part of them.
  const char* const hash = ::crypt_rn(password.substr(0, kMaxPasswordBytes).c_str(),
                                      setting.c_str(), scratch.get(), sizeof(crypt_data));
  return hash == nullptr ? "" : hash;
}

Hash Sha256Of(std::string_view bytes) {
  Hash hash;
  crypto_hash_sha256(hash.bytes.data(), reinterpret_cast<const unsigned char*>(bytes.data()),
                     bytes.size());
  return hash;
}

std::string TokenOf(const std::string& login_hash) {
  return Sha256Of("cairn login " + login_hash).Hex();
}

/// Returns the cost of a bcrypt hash or salt, or 0 if it is none or takes too long.
unsigned CostOf(std::string_view setting) {
  for (unsigned cost = kMinCost; cost <= kMaxCost; ++cost) {
    const std::string digits = (cost < 10 ? "$0" : "$") + std::to_string(cost) + "$";
    for (const char* const variant : {"$2a", "$2b", "$2y"}) {
      if (setting.starts_with(variant + digits)) {
        return cost;
      }
    }
  }
  return 0;
}

}  // namespace

Status CheckPassword(std::string_view password) {
  return !password.empty() && password.size() <= kMaxPasswordBytes &&
                 password.find('\0') == std::string_view::npos
             ? Status::Ok()
             : Status::Usage("a password must have 1 to 72 bytes, and no NUL byte");
}

PasswordHashes HashPassword(const std::string& password) {
  const std::string login_salt = NewSalt(kCost);
  return {Bcrypt(password, NewSalt(kCost)), login_salt,
          Sha256Of(TokenOf(Bcrypt(password, login_salt)))};
}

std::optional<PasswordHashes> ImportHash(const std::string& hash) {
  // A lower cost for the token would make the password easier to crack than it was.
  return CostOf(hash) != 0 && hash.size() == kHashBytes
             ? std::optional(PasswordHashes{hash, NewSalt(std::max(kCost, CostOf(hash))), {}})
             : std::nullopt;
}

std::optional<Login> LogIn(const std::string& password, const PasswordHashes& stored) {
  const bool has_password = CostOf(stored.hash) != 0 && CostOf(stored.login_salt) != 0;
  const bool is_first = has_password && stored.token_hash.IsZero();
  if (is_first && Sha256Of(Bcrypt(password, stored.hash)) != Sha256Of(stored.hash)) {
    return std::nullopt;
  }
  const std::string login_hash =
      Bcrypt(password, has_password ? stored.login_salt : NewSalt(kCost));
  const Login login{TokenOf(login_hash), Sha256Of(TokenOf(login_hash))};
  return has_password && !login_hash.empty() && !password.empty() &&
                 password.find('\0') == std::string::npos &&
                 (is_first || login.token_hash == stored.token_hash)
             ? std::optional(login)
             : std::nullopt;
}

}  // namespace cairn::password
