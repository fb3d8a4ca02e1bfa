#pragma once
// Formats users and their rights for `cairn user`.

#include <string>
#include <vector>

#include "api/users.h"
#include "base/text/json.h"

namespace cairn::cli {

/// Returns text such as `read the prefix "a/"; role "root"`.
[[nodiscard]] std::string RightsText(const std::vector<api::Grant>& grants,
                                     const std::vector<std::string>& roles);
/// Returns an indented line for each role of the user. Requires: `users` has the user.
[[nodiscard]] std::string RoleLines(const std::string& name, const api::Users& users);
/// Returns a paragraph for each user.
[[nodiscard]] std::string UsersText(const api::Users& users);
[[nodiscard]] text::Json UsersJson(const api::Users& users);

}  // namespace cairn::cli
