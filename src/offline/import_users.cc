#include "offline/import_users.h"

#include <algorithm>

#include "base/common/return_if_error.h"
#include "base/password/password.h"
#include "base/text/text.h"

namespace cairn::offline {
namespace {

using ImportEditKind = api::UserEdit::Kind;

Status ApplyChecked(const std::vector<api::UserEdit>& edits, api::Users* users) {
  for (const api::UserEdit& edit : edits) {
    CAIRN_RETURN_IF_ERROR(api::CheckUserEdit(edit));
  }
  return api::ApplyUserEdits(edits, users).status();
}

std::string QuoteImportedName(const std::string& name) {
  return text::Quote(name, api::kMaxRoleNameBytes);
}

Status ImportRole(const std::string& name, const api::UserRole& role, api::Users* users) {
  std::vector<api::UserEdit> edits = {{ImportEditKind::kAddRole, {}, name}};
  for (api::Grant grant : role.grants) {
    // Older releases of etcd accept an empty first key, and ranges without any key.
    grant.key = grant.key.empty() && !grant.range_end.empty() ? std::string(1, '\0') : grant.key;
    // etcd may keep several grants on one range, and adds them up.
    const auto differs = [&](const api::UserEdit& earlier) {
      return earlier.grant.HasRangeOf(grant) && earlier.grant.access != grant.access;
    };
    grant.access =
        std::ranges::any_of(edits, differs) ? api::Grant::Access::kReadWrite : grant.access;
    if (!grant.key.empty() && !api::KeyRanges({grant.range()}).empty()) {
      edits.push_back({ImportEditKind::kGrant, {}, name, grant});
    }
  }
  return ApplyChecked(edits, users);
}

Status ImportUser(const std::string& name, const api::User& user, ImportedUsers* result) {
  api::Credentials credentials{.accepts_any_certificate = true};
  const auto hashes = password::ImportHash(user.credentials.password_hash);
  if (hashes) {
    credentials.password_hash = hashes->hash;
    credentials.login_salt = hashes->login_salt;
  }
  std::vector<api::UserEdit> edits = {{.user = name, .credentials = credentials}};
  for (const std::string& role : user.roles) {
    if (role == api::kRoot || result->users.roles.contains(role)) {
      edits.push_back({ImportEditKind::kGrantRole, name, role});
    }
  }
  CAIRN_RETURN_IF_ERROR(ApplyChecked(edits, &result->users));
  if (!hashes && !user.credentials.password_hash.empty()) {
    result->passwords_left_out.push_back(name);
    result->notes.push_back("the password of " + QuoteImportedName(name) +
                            " is left out, because it is not a bcrypt hash with a cost of at most "
                            "14; set it again with `cairn user renew NAME --with password`");
  }
  return Status::Ok();
}

}  // namespace

Status CheckNoRightsGained(const api::Users& source,
                           const std::vector<api::FileClient>& file_clients) {
  const auto covers = [](const api::KeyRanges& outer, const api::KeyRanges& inner) {
    return std::ranges::all_of(inner.ranges(), [&outer](const api::KeyRange& range) {
      return outer.Covers(range.from, range.to);
    });
  };
  for (const api::FileClient& client : file_clients) {
    const api::User* const user = source.FindUser(client.name);
    if (user == nullptr || client.certificates) {
      continue;
    }
    const api::Rights before = api::RightsOf(*user, source);
    const api::Rights after = api::RightsOf(client);
    if ((after.role == api::Role::kAdmin && before.role != api::Role::kAdmin) ||
        !covers(before.readable, after.readable) || !covers(before.writable, after.writable)) {
      return Status::Usage("a certificate of etcd's user " + QuoteImportedName(client.name) +
                           " would get the greater rights of the client with this name in the "
                           "cluster file; rename that client, or pin it with certificate_sha256");
    }
  }
  return Status::Ok();
}

ImportedUsers ConvertUsers(const api::Users& source, const std::set<std::string>& file_clients,
                           const std::string& reason_to_drop_all) {
  ImportedUsers result;
  const auto convert = [&](const std::string& kind, const auto& entries,
                           std::vector<std::string>* left_out, const auto& import) {
    std::vector<std::string> names;
    for (const auto& [name, entry] : entries) {
      const Status status = reason_to_drop_all.empty() ? import(name, entry) : Status::Ok();
      if (!reason_to_drop_all.empty() || !status.ok()) {
        left_out->push_back(name);
        names.push_back(QuoteImportedName(name));
      }
      if (!status.ok()) {
        result.notes.push_back("the " + kind + " " + names.back() +
                               " is left out: " + status.message());
      }
    }
    if (!reason_to_drop_all.empty() && !names.empty()) {
      result.notes.push_back("these " + kind + "s of etcd are left out, because " +
                             reason_to_drop_all + ": " + text::JoinWords(names));
    }
  };
  const Status in_file = Status::Usage("the cluster file has a client with this name");
  convert("role", source.roles, &result.roles_left_out,
          [&](const std::string& name, const api::UserRole& role) {
            const std::string own = api::OwnRoleOf("");
            return name.starts_with(own) && file_clients.contains(name.substr(own.size()))
                       ? in_file
                       : ImportRole(name, role, &result.users);
          });
  convert("user", source.users, &result.users_left_out,
          [&](const std::string& name, const api::User& user) {
            return file_clients.contains(name)    ? in_file
                   : name == api::kAnyCertificate ? Status::Usage("this name is reserved")
                                                  : ImportUser(name, user, &result);
          });
  return result;
}

}  // namespace cairn::offline
