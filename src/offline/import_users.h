#pragma once
// Converts the users and roles of an etcd snapshot, and leaves out what cairn can't hold.

#include <set>
#include <string>
#include <vector>

#include "api/caller.h"
#include "api/users.h"

namespace cairn::offline {

struct ImportedUsers {
  api::Users users = {};
  std::vector<std::string> users_left_out = {};
  std::vector<std::string> roles_left_out = {};
  std::vector<std::string> passwords_left_out = {};  ///< The names of their users.
  std::vector<std::string> notes = {};               ///< A sentence for each omission.
};

/// `source` has etcd's names, roles, grants and password hashes. If `reason_to_drop_all` is not
/// empty, nothing is imported, and the notes give that reason.
[[nodiscard]] ImportedUsers ConvertUsers(const api::Users& source,
                                         const std::set<std::string>& file_clients,
                                         const std::string& reason_to_drop_all);

/// Returns kUsage if the certificate of one of the source's users would gain rights, because an
/// unpinned file client has its name.
[[nodiscard]] Status CheckNoRightsGained(const api::Users& source,
                                         const std::vector<api::FileClient>& file_clients);

}  // namespace cairn::offline
