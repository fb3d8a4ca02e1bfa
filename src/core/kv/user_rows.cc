#include "core/kv/user_rows.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>

#include "api/range.h"
#include "api/user_format.h"
#include "base/common/coding.h"

namespace cairn::kv {
namespace {

constexpr char kUsersRevisionRow[] = "u";
constexpr char kRoleRows[] = "ur";
constexpr char kUserRows[] = "uu";

}  // namespace

std::optional<api::Users> LoadUsers(const TableView& table) {
  api::Users users;
  bool is_valid = true;
  const auto add = [](auto& entries, std::string_view name, auto entry) {
    return entry && entries.emplace(name, *std::move(entry)).second;
  };
  const auto visit = [&](std::string_view key, std::string_view row) {
    if (key == kUsersRevisionRow) {
      Reader r(row);
      users.revision = r.U64();
      return is_valid = r.AtEnd();
    }
    return is_valid =
               users.revision != 0 &&
               (key.starts_with(kRoleRows) ? add(users.roles, key.substr(2), api::DecodeRole(row))
                                           : add(users.users, key.substr(2), api::DecodeUser(row)));
  };
  table.Scan(kUsersRevisionRow, api::EndOfPrefix(kUsersRevisionRow), visit);
  return is_valid ? std::optional(std::move(users)) : std::nullopt;
}

void SaveUsers(const api::Users& users, const api::EditedNames& names, Table* table) {
  const auto save = [table](const std::string& prefix, const std::vector<std::string>& edited,
                            const auto& entries, const auto& encode) {
    for (const std::string& name : edited) {
      const auto entry = entries.find(name);
      entry == entries.end() ? table->Erase(prefix + name)
                             : table->Put(prefix + name, encode(entry->second));
    }
  };
  table->Put(kUsersRevisionRow, Writer().U64(users.revision).bytes());
  save(kRoleRows, names.roles, users.roles, api::EncodeRole);
  save(kUserRows, names.users, users.users, api::EncodeUser);
}

void SaveUsers(const api::Users& users, Table* table) {
  const auto name = [](const auto& entry) { return entry.first; };
  api::EditedNames all;
  std::ranges::transform(users.users, std::back_inserter(all.users), name);
  std::ranges::transform(users.roles, std::back_inserter(all.roles), name);
  SaveUsers(users, all, table);
}

}  // namespace cairn::kv
