#pragma once
// The token that an etcd client receives for its password. Clients log tokens, so a token must not
// reveal the password. Every node must accept it, but nodes share only the password's hash.
//
// The token is "NAME.HEX", where HEX is the password encrypted with a key derived from its hash. A
// node decrypts it and checks the password as usual, so the hash in the cluster file is not enough
// to forge a token.

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "base/common/types.h"

namespace cairn::keys {

[[nodiscard]] std::string MakeLoginToken(std::string_view name, std::string_view password,
                                         const Hash& password_hash);

/// Returns the password in the token, which the caller must still check. Returns nullopt if the
/// token is malformed or `find_hash` has no password hash for its name.
[[nodiscard]] std::optional<std::string> DecryptLoginToken(
    std::string_view token,
    const std::function<std::optional<Hash>(std::string_view name)>& find_hash);

}  // namespace cairn::keys
