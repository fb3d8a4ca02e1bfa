#include "api/users.h"

#include <algorithm>

#include "api/range.h"
#include "base/common/limits.h"
#include "base/text/text.h"

namespace cairn::api {
namespace {

constexpr std::string_view kNoUpperBound("\0", 1);

std::string DescribeGrantRange(const Grant& grant) {
  const KeyRange range = grant.range();
  if (grant.key == kNoUpperBound && range.to.empty()) {
    return "all keys";
  }
  const std::string first = text::Quote(grant.key, kMaxKeyBytes);
  if (grant.range_end.empty()) {
    return "the key " + first;
  }
  return range.to == EndOfPrefix(grant.key) ? "the prefix " + first
         : range.to.empty()
             ? "the keys from " + first
             : "the keys from " + first + " below " + text::Quote(range.to, kMaxKeyBytes);
}

}  // namespace

KeyRange Grant::range() const {
  return {key, range_end.empty() ? KeyAfter(key) : range_end == kNoUpperBound ? "" : range_end};
}

Grant GrantOnPrefix(Grant::Access access, const std::string& prefix) {
  const std::string end = EndOfPrefix(prefix);
  return {access, prefix.empty() ? std::string(kNoUpperBound) : prefix,
          end.empty() ? std::string(kNoUpperBound) : end};
}

const User* Users::FindUser(std::string_view name) const {
  const auto found = users.find(name);
  return found == users.end() || found->second.is_removed ? nullptr : &found->second;
}

std::vector<Grant> GrantsOf(std::string_view role, const Users& users) {
  if (role == kRoot) {
    return {GrantOnPrefix(Grant::Access::kReadWrite, "")};
  }
  const auto found = users.roles.find(role);
  std::vector<Grant> grants =
      found == users.roles.end() ? std::vector<Grant>() : found->second.grants;
  if (const Grant all = GrantOnPrefix(Grant::Access::kRead, "");
      role == kBackupRole && std::ranges::count(grants, all) == 0) {
    grants.insert(grants.begin(), all);
  }
  return grants;
}

Status UsersNeedKeysError() {
  return Status::Denied(
      "users need a cluster with keys, and an admin with a key or token: run `cairn keys init`");
}

Status NoUserError(std::string_view name) {
  return {Code::kNotFound,
          "there is no user " + text::Quote(name, kMaxRoleNameBytes) +
              "; `cairn user list` shows the users",
          Reason::kNoUser};
}

Status NoRoleError(std::string_view name) {
  return {Code::kNotFound, "there is no role " + text::Quote(name, kMaxRoleNameBytes),
          Reason::kNoRole};
}

std::string DescribeGrant(const Grant& grant) {
  return (grant.access == Grant::Access::kAppend ? "read and create "
          : !grant.writes()                      ? "read "
          : grant.reads()                        ? "read and write "
                                                 : "write ") +
         DescribeGrantRange(grant);
}

std::string DescribeUserEdit(const UserEdit& edit) {
  const std::string user = "user " + text::Quote(edit.user, kMaxRoleNameBytes);
  const std::string role = "role " + text::Quote(edit.role, kMaxRoleNameBytes);
  switch (edit.kind) {
    case UserEdit::Kind::kAddUser:
      return "add " + user;
    case UserEdit::Kind::kRemoveUser:
      return "remove " + user;
    case UserEdit::Kind::kSetKey:
      return "new key for " + user;
    case UserEdit::Kind::kSetSecret:
      return (edit.credentials.password_hash.empty() ? "new token for " : "new password for ") +
             user;
    case UserEdit::Kind::kSetCertificates:
      return "new certificates for " + user;
    case UserEdit::Kind::kCompleteLogin:
      return "first login of " + user;
    case UserEdit::Kind::kGrantRole:
      return "give " + role + " to " + user;
    case UserEdit::Kind::kRevokeRole:
      return "take " + role + " from " + user;
    case UserEdit::Kind::kAddRole:
      return "add " + role;
    case UserEdit::Kind::kRemoveRole:
      return "remove " + role;
    case UserEdit::Kind::kGrant:
      return "let " + role + " " + DescribeGrant(edit.grant);
    case UserEdit::Kind::kRevoke:
      break;
  }
  return "revoke " + DescribeGrantRange(edit.grant) + " from " + role;
}

}  // namespace cairn::api
