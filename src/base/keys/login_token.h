#pragma once
// The token that a client of etcd gets for its password. Clients write tokens to their logs, so the token
// must not reveal the password. All nodes must accept it, and they share only the password's hash.
//
// The token is "NAME.HEX": the password, encrypted under a key that is derived from its hash. A node decrypts
// it and checks the password as usual. The hash in the cluster file is therefore not enough to forge a token.

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "base/common/types.h"

namespace cairn::keys {

[[nodiscard]] std::string MakeLoginToken(std::string_view name, std::string_view password,
                                         const Hash& password_hash);

/// Returns the password in the token, which the caller must still check. Returns nothing if the token is
/// malformed, or if `hash_of` knows no password hash for its name.
[[nodiscard]] std::optional<std::string> PasswordInLoginToken(
    std::string_view token,
    const std::function<std::optional<Hash>(std::string_view name)>& hash_of);

}  // namespace cairn::keys
