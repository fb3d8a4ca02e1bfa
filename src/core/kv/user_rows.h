#pragma once
// Stores the users and roles (api/users.h) in the table, in the encodings of api/user_format.h:
//
//   "u"          u64 the revision of the users, after the first change
//   "ur" name    a role
//   "uu" name    a user

#include <optional>

#include "api/users.h"
#include "core/kv/table.h"

namespace cairn::kv {

/// Returns nullopt if a row is damaged.
[[nodiscard]] std::optional<api::Users> LoadUsers(const TableView& table);
/// Writes the revision, and writes or erases the rows of the named entries.
void SaveUsers(const api::Users& users, const api::EditedNames& names, Table* table);
/// Writes all rows into a table that has none.
void SaveUsers(const api::Users& users, Table* table);

}  // namespace cairn::kv
