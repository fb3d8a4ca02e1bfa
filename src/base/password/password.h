#pragma once
// Hashes passwords with libxcrypt's bcrypt. A hash takes about 60 ms, so no event loop may call
// these functions.
//
// A password has two hashes with different salts. The first is etcd's, and is kept only for
// snapshots and imports. The second yields the login token, of which only the SHA-256 is stored. So
// nothing in a backup yields a token without the password.

#include <optional>
#include <string>
#include <string_view>

#include "base/common/status.h"
#include "base/common/types.h"

namespace cairn::password {

struct PasswordHashes {
  std::string hash;
  std::string login_salt;
  Hash token_hash;  ///< Zero until the first login with an imported hash.
};

/// Returns kUsage for a password that is empty, or that bcrypt would not use whole.
[[nodiscard]] Status CheckPassword(std::string_view password);
/// Draws new salts. Requires: CheckPassword accepts the password.
[[nodiscard]] PasswordHashes HashPassword(const std::string& password);
/// Returns nullopt unless `hash` is a bcrypt hash with a cost of at most 14. Takes no time.
[[nodiscard]] std::optional<PasswordHashes> ImportHash(const std::string& hash);

struct Login {
  std::string token;
  Hash token_hash;
};
/// Returns nullopt if the password is wrong. With empty hashes, it takes the usual time to do so.
[[nodiscard]] std::optional<Login> LogIn(const std::string& password, const PasswordHashes& stored);

}  // namespace cairn::password
