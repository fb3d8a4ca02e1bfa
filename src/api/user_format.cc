#include "api/user_format.h"

#include <algorithm>
#include <utility>

#include "base/common/coding.h"
#include "base/common/return_if_error.h"

namespace cairn::api {
namespace {

constexpr std::uint8_t kUserEditsFormat = 1;
constexpr std::uint8_t kRemovedUser = 1;
constexpr std::uint8_t kFileUser = 2;

void WriteGrant(const Grant& grant, Writer& w) {
  w.U8(static_cast<std::uint8_t>(grant.access)).String(grant.key).String(grant.range_end);
}

bool ReadGrant(Reader& r, Grant* grant) {
  grant->access = static_cast<Grant::Access>(r.U8());
  grant->key = r.String();
  grant->range_end = r.String();
  return grant->access >= Grant::Access::kRead && grant->access <= Grant::Access::kAppend;
}

void WriteCredentials(const Credentials& credentials, Writer& w) {
  w.Raw(ViewOf(credentials.key)).Digest(credentials.token_hash);
  w.String(credentials.password_hash).String(credentials.login_salt);
  w.U8(credentials.accepts_any_certificate ? 1 : 0);
  w.U8(static_cast<std::uint8_t>(credentials.certificates.size()));
  for (const Hash& certificate : credentials.certificates) {
    w.Digest(certificate);
  }
}

bool ReadCredentials(Reader& r, Credentials* credentials) {
  credentials->key = r.Digest().bytes;
  credentials->token_hash = r.Digest();
  credentials->password_hash = r.String();
  credentials->login_salt = r.String();
  credentials->accepts_any_certificate = r.U8() != 0;
  for (unsigned left = r.U8(); left > 0 && r.ok(); --left) {
    credentials->certificates.push_back(r.Digest());
  }
  return std::max(credentials->password_hash.size(), credentials->login_salt.size()) <=
         kMaxPasswordHashBytes;
}

}  // namespace

std::string EncodeUserEdits(const std::vector<UserEdit>& edits) {
  Writer w;
  w.U8(kUserEditsFormat).U16(static_cast<std::uint16_t>(edits.size()));
  for (const UserEdit& edit : edits) {
    w.U8(static_cast<std::uint8_t>(edit.kind)).String(edit.user).String(edit.role);
    WriteGrant(edit.grant, w);
    WriteCredentials(edit.credentials, w);
  }
  return w.Take();
}

Result<std::vector<UserEdit>> DecodeUserEdits(std::string_view bytes) {
  Reader r(bytes);
  bool is_valid = r.U8() == kUserEditsFormat;
  const std::size_t count = r.U16();
  if (count == 0 || count > kMaxUserEdits) {
    return Status::Usage("a change of users has 1 to " + std::to_string(kMaxUserEdits) + " steps");
  }
  std::vector<UserEdit> edits(count);
  for (UserEdit& edit : edits) {
    edit.kind = static_cast<UserEdit::Kind>(r.U8());
    edit.user = r.String();
    edit.role = r.String();
    is_valid = is_valid && ReadGrant(r, &edit.grant) && ReadCredentials(r, &edit.credentials) &&
               edit.kind >= UserEdit::Kind::kAddUser && edit.kind <= UserEdit::Kind::kRevoke;
  }
  if (!is_valid || !r.AtEnd()) {
    return Status::Usage("the change of users is malformed");
  }
  for (const UserEdit& edit : edits) {
    CAIRN_RETURN_IF_ERROR(CheckUserEdit(edit));
  }
  return edits;
}

std::string DescribeUserEdits(std::string_view bytes) {
  const Result<std::vector<UserEdit>> edits = DecodeUserEdits(bytes);
  if (!edits.ok()) {
    return edits.status().message();
  }
  std::string text;
  for (const UserEdit& edit : edits.value()) {
    text += (text.empty() ? "" : "; ") + DescribeUserEdit(edit);
  }
  return text;
}

std::string EncodeUser(const User& user) {
  Writer w;
  w.U64(user.revision).U8(user.is_removed ? kRemovedUser : user.is_in_file ? kFileUser : 0);
  WriteCredentials(user.credentials, w);
  w.U8(static_cast<std::uint8_t>(user.roles.size()));
  for (const std::string& role : user.roles) {
    w.String(role);
  }
  return w.Take();
}

std::optional<User> DecodeUser(std::string_view bytes) {
  Reader r(bytes);
  User user{.revision = r.U64()};
  const std::uint8_t kind = r.U8();
  user.is_removed = kind == kRemovedUser;
  user.is_in_file = kind == kFileUser;
  const bool is_valid = kind <= kFileUser && ReadCredentials(r, &user.credentials);
  for (unsigned left = r.U8(); left > 0 && r.ok(); --left) {
    user.roles.emplace(r.String());
  }
  return is_valid && r.AtEnd() ? std::optional(std::move(user)) : std::nullopt;
}

std::string EncodeRole(const UserRole& role) {
  Writer w;
  w.U64(role.revision).U16(static_cast<std::uint16_t>(role.grants.size()));
  for (const Grant& grant : role.grants) {
    WriteGrant(grant, w);
  }
  return w.Take();
}

std::optional<UserRole> DecodeRole(std::string_view bytes) {
  Reader r(bytes);
  UserRole role{.revision = r.U64()};
  for (unsigned left = r.U16(); left > 0; --left) {
    if (!ReadGrant(r, &role.grants.emplace_back())) {
      return std::nullopt;
    }
  }
  return r.AtEnd() ? std::optional(std::move(role)) : std::nullopt;
}

std::string EncodeUsers(const Users& users) {
  Writer w;
  const auto write = [&w](const auto& entries, const auto& encode) {
    w.U32(static_cast<std::uint32_t>(entries.size()));
    for (const auto& [name, entry] : entries) {
      w.String(name).String(encode(entry));
    }
  };
  w.U64(users.revision);
  write(users.users, EncodeUser);
  write(users.roles, EncodeRole);
  return w.Take();
}

std::optional<Users> DecodeUsers(std::string_view bytes) {
  Reader r(bytes);
  const auto read = [&r](auto& entries, const auto& decode) {
    for (std::uint32_t left = r.U32(); left > 0; --left) {
      const std::string_view name = r.String();
      auto entry = decode(r.String());
      if (!entry) {
        return false;
      }
      entries.emplace(name, *std::move(entry));
    }
    return true;
  };
  Users users{.revision = r.U64()};
  return read(users.users, DecodeUser) && read(users.roles, DecodeRole) && r.AtEnd()
             ? std::optional(std::move(users))
             : std::nullopt;
}

std::size_t EncodedSize(const Users& users) {
  // The fields of fixed size, including the lengths of strings.
  constexpr std::size_t kUserBytes = 92;
  constexpr std::size_t kRoleBytes = 18;
  constexpr std::size_t kGrantBytes = 9;
  std::size_t bytes = sizeof(UsersRevision) + 2 * sizeof(std::uint32_t);
  for (const auto& [name, user] : users.users) {
    const Credentials& credentials = user.credentials;
    bytes += kUserBytes + name.size() + credentials.password_hash.size() +
             credentials.login_salt.size() + credentials.certificates.size() * sizeof(Hash);
    for (const std::string& role : user.roles) {
      bytes += sizeof(std::uint32_t) + role.size();
    }
  }
  for (const auto& [name, role] : users.roles) {
    bytes += kRoleBytes + name.size();
    for (const Grant& grant : role.grants) {
      bytes += kGrantBytes + grant.key.size() + grant.range_end.size();
    }
  }
  return bytes;
}

}  // namespace cairn::api
