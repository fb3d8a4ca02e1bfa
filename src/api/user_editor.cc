// Validates and applies the edits that users.h declares.

#include <algorithm>
#include <optional>
#include <utility>

#include "api/user_format.h"
#include "api/users.h"
#include "base/common/limits.h"
#include "base/common/printable.h"
#include "base/common/return_if_error.h"
#include "base/text/text.h"

namespace cairn::api {
namespace {

using EditKind = UserEdit::Kind;

std::string QuoteName(std::string_view name) { return text::Quote(name, kMaxRoleNameBytes); }

Status CheckPrintableName(std::string_view name, std::size_t max_bytes) {
  return !name.empty() && name.size() <= max_bytes && text::IsUtf8(name) &&
                 Printable(name, name.size()) == name
             ? Status::Ok()
             : Status::Usage("a name must have 1 to " + std::to_string(max_bytes) +
                             " bytes of UTF-8, and no control characters");
}

Status CheckUserName(std::string_view name) {
  return IsNodeName(name)
             ? Status::Usage(QuoteName(name) + " is reserved for a node; choose another name")
             : CheckClientName(name);
}

Status OverLimit(std::size_t limit, const std::string& what) {
  return Status::Usage("there may be at most " + std::to_string(limit) + " " + what +
                       "; remove some first");
}

Status ProtectedError(const std::string& message) {
  return {Code::kUsage, message, Reason::kInvalidUserChange};
}

/// Applies edits in place, and keeps what it needs to undo them.
class UserEditor {
 public:
  explicit UserEditor(Users* users) : users_(*users), revision_(users->revision + 1) {}

  Status Apply(const UserEdit& edit) {
    if (edit.kind == EditKind::kAddUser) {
      return AddUser(edit);
    }
    if (edit.kind == EditKind::kRemoveUser) {
      return RemoveUser(edit.user);
    }
    if (edit.has_user()) {
      return users_.FindUser(edit.user) == nullptr ? NoUserError(edit.user) : EditUser(edit);
    }
    if (users_.roles.contains(edit.role)) {
      return EditRole(edit);
    }
    if (edit.kind != EditKind::kAddRole) {
      return NoRoleError(edit.role);
    }
    OpenRole(edit.role);
    return users_.roles.size() > kMaxUsers ? OverLimit(kMaxUsers, "roles") : Status::Ok();
  }

  EditedNames Commit() {
    users_.revision = revision_;
    EditedNames names;
    for (const auto& [name, before] : old_users_) {
      names.users.push_back(name);
    }
    for (const auto& [name, before] : old_roles_) {
      names.roles.push_back(name);
    }
    return names;
  }

  void Undo() {
    const auto restore = [](auto& old_entries, auto& entries) {
      for (auto& [name, before] : old_entries) {
        entries.erase(name);
        if (before) {
          entries.emplace(name, *std::move(before));
        }
      }
    };
    restore(old_users_, users_.users);
    restore(old_roles_, users_.roles);
  }

 private:
  /// Returns the entry for a change, and creates it if needed.
  template <typename OldEntries, typename Entries>
  auto& Open(const std::string& name, OldEntries& old_entries, Entries& entries) {
    const auto [entry, is_new] = entries.try_emplace(name);
    old_entries.try_emplace(name, is_new ? std::nullopt : std::optional(entry->second));
    entry->second.revision = revision_;
    return entry->second;
  }
  User& OpenUser(const std::string& name) { return Open(name, old_users_, users_.users); }
  UserRole& OpenRole(const std::string& name) { return Open(name, old_roles_, users_.roles); }

  Status AddUser(const UserEdit& edit) {
    if (users_.FindUser(edit.user) != nullptr) {
      return {Code::kConditionFailed, "the user " + QuoteName(edit.user) + " already exists",
              Reason::kUserExists};
    }
    OpenUser(edit.user) = {.credentials = edit.credentials, .revision = revision_};
    return users_.users.size() > kMaxUsers ? OverLimit(kMaxUsers, "users") : CheckUnique(edit);
  }

  Status RemoveUser(const std::string& name) {
    if (name == kRoot) {
      return ProtectedError("the user \"root\" can't be removed; give it new credentials instead");
    }
    const bool needs_tombstone =
        name != kAnyCertificate && users_.FindUser(kAnyCertificate) != nullptr;
    if (users_.FindUser(name) == nullptr &&
        (!needs_tombstone || users_.users.contains(name) || !CheckUserName(name).ok())) {
      return NoUserError(name);
    }
    OpenUser(name) = {.is_removed = true, .revision = revision_};
    if (!needs_tombstone) {
      std::erase_if(users_.users, [this](const auto& entry) {
        return entry.second.is_removed && OpenUser(entry.first).is_removed;
      });
    }
    if (users_.roles.contains(OwnRoleOf(name))) {
      RemoveRole(OwnRoleOf(name));
    }
    return users_.users.size() > kMaxUsers ? OverLimit(kMaxUsers, "users") : Status::Ok();
  }

  void RemoveRole(const std::string& role) {
    OpenRole(role);
    users_.roles.erase(role);
    for (const auto& [name, user] : users_.users) {
      if (user.roles.contains(role)) {
        OpenUser(name).roles.erase(role);
      }
    }
  }

  Status CheckUnique(const UserEdit& edit) const {
    const Credentials& own = users_.FindUser(edit.user)->credentials;
    for (const auto& [name, other] : users_.users) {
      if (((own.key != LinkKey{} && own.key == other.credentials.key) ||
           (!own.token_hash.IsZero() && own.token_hash == other.credentials.token_hash)) &&
          name != edit.user) {
        return Status::Usage("the user " + QuoteName(name) +
                             " has the same key or token; give each user its own");
      }
    }
    return Status::Ok();
  }

  Status EditUser(const UserEdit& edit) {
    User& user = OpenUser(edit.user);
    Credentials& credentials = user.credentials;
    if (edit.kind == EditKind::kGrantRole) {
      if (edit.role != kRoot && edit.role != kBackupRole && !users_.roles.contains(edit.role)) {
        return NoRoleError(edit.role);
      }
      user.roles.insert(edit.role);
      return user.roles.size() > kMaxGrants ? OverLimit(kMaxGrants, "roles of a user")
                                            : Status::Ok();
    }
    if (edit.kind == EditKind::kRevokeRole) {
      if (edit.user == kRoot && edit.role == kRoot) {
        return ProtectedError("the user \"root\" must keep the role \"root\"");
      }
      return user.roles.erase(edit.role) > 0
                 ? Status::Ok()
                 : Status(Code::kNotFound,
                          QuoteName(edit.user) + " does not have the role " + QuoteName(edit.role),
                          Reason::kRoleNotGranted);
    }
    if (edit.kind == EditKind::kSetKey) {
      credentials.key = edit.credentials.key;
    } else if (edit.kind == EditKind::kSetCertificates) {
      credentials.certificates = edit.credentials.certificates;
      credentials.accepts_any_certificate = false;
    } else if (edit.kind == EditKind::kCompleteLogin &&
               (credentials.password_hash != edit.credentials.password_hash ||
                credentials.login_salt != edit.credentials.login_salt)) {
      return {Code::kConditionFailed, "the password has changed"};
    } else {
      credentials.token_hash = edit.credentials.token_hash;
      credentials.password_hash = edit.credentials.password_hash;
      credentials.login_salt = edit.credentials.login_salt;
    }
    return CheckUnique(edit);
  }

  Status EditRole(const UserEdit& edit) {
    if (edit.kind == EditKind::kAddRole) {
      return {Code::kConditionFailed, "the role " + QuoteName(edit.role) + " already exists",
              Reason::kRoleExists};
    }
    if (edit.kind == EditKind::kRemoveRole) {
      RemoveRole(edit.role);
      return Status::Ok();
    }
    std::vector<Grant>& grants = OpenRole(edit.role).grants;
    const bool had_range =
        std::erase_if(grants, [&](const Grant& each) { return each.HasRangeOf(edit.grant); }) > 0;
    if (edit.kind == EditKind::kRevoke) {
      return had_range ? Status::Ok()
                       : Status(Code::kNotFound,
                                "the role " + QuoteName(edit.role) + " has no grant on this range",
                                Reason::kNoGrant);
    }
    grants.insert(std::ranges::upper_bound(grants, edit.grant.key, {}, &Grant::key), edit.grant);
    return grants.size() > kMaxGrants ? OverLimit(kMaxGrants, "grants of a role") : Status::Ok();
  }

  Users& users_;
  const UsersRevision revision_;
  std::map<std::string, std::optional<User>> old_users_;
  std::map<std::string, std::optional<UserRole>> old_roles_;
};

}  // namespace

Status CheckClientName(std::string_view name) {
  return CheckPrintableName(name, kMaxClientNameBytes);
}

Status CheckUserEdit(const UserEdit& edit) {
  const Credentials& credentials = edit.credentials;
  const Grant& grant = edit.grant;
  if (edit.user.size() > kMaxClientNameBytes || edit.kind == EditKind::kAddUser) {
    CAIRN_RETURN_IF_ERROR(CheckUserName(edit.user));
  }
  if (edit.role.size() > kMaxRoleNameBytes || edit.kind == EditKind::kAddRole) {
    CAIRN_RETURN_IF_ERROR(CheckPrintableName(edit.role, kMaxRoleNameBytes));
  }
  if (std::max(grant.key.size(), grant.range_end.size()) > kMaxKeyBytes + 1) {
    return Status::Usage("a grant's key has at most " + std::to_string(kMaxKeyBytes) + " bytes");
  }
  if (const std::string end = grant.range().to;
      edit.kind == EditKind::kGrant && (grant.key.empty() || (!end.empty() && end <= grant.key))) {
    return ProtectedError("a grant needs a key, and its range must end after that key");
  }
  if (edit.kind == EditKind::kRemoveRole && edit.role == kRoot) {
    return ProtectedError("the role \"root\" can't be removed");
  }
  if (edit.user == kAnyCertificate &&
      ((edit.kind == EditKind::kGrantRole && edit.role == kRoot) || credentials.key != LinkKey{} ||
       !credentials.token_hash.IsZero() || !credentials.password_hash.empty() ||
       !credentials.certificates.empty())) {
    return Status::Usage(QuoteName(edit.user) + " can't be an admin, or have credentials");
  }
  return credentials.certificates.size() > kMaxGrants
             ? OverLimit(kMaxGrants, "certificates of a user")
             : Status::Ok();
}

Result<EditedNames> ApplyUserEdits(const std::vector<UserEdit>& edits, Users* users) {
  UserEditor editor(users);
  const std::size_t bytes_before = EncodedSize(*users);
  Status status;
  for (const UserEdit& edit : edits) {
    status = status.ok() ? editor.Apply(edit) : status;
  }
  if (status.ok() && EncodedSize(*users) > std::max(kMaxUsersBytes, bytes_before)) {
    status = OverLimit(kMaxUsersBytes, "bytes of users and roles");
  }
  if (!status.ok()) {
    editor.Undo();
    return status;
  }
  return editor.Commit();
}

}  // namespace cairn::api
