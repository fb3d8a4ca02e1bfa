#pragma once
// The users and roles that the replicated state stores, and the edits that change them. They follow
// etcd's model: a role holds grants on key ranges, and a user has the rights of all its roles.
// user_format.h encodes them, and core/access/caller_table.h turns them into callers.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "api/key_ranges.h"
#include "base/common/members.h"
#include "base/common/status.h"
#include "base/common/types.h"

namespace cairn::api {

// These limits decide the outcome of a change, so only a new cluster version may raise them.
inline constexpr std::size_t kMaxUsers = 4096;  ///< Also the maximum number of roles.
/// The maximum number of a role's grants, of a user's roles and of a user's certificates.
inline constexpr std::size_t kMaxGrants = 64;
inline constexpr std::size_t kMaxUserEdits = 256;
inline constexpr std::size_t kMaxClientNameBytes = 255;
inline constexpr std::size_t kMaxRoleNameBytes = kMaxClientNameBytes + 5;  ///< Fits OwnRoleOf.
inline constexpr std::size_t kMaxPasswordHashBytes = 60;
/// All users and roles together, so that one reply can hold them.
inline constexpr std::size_t kMaxUsersBytes = std::size_t{1536} << 10;

/// This role and this user are admins and can't be deleted. The role need not be created.
inline constexpr std::string_view kRoot = "root";
/// May read all keys and make backups. It need not be created either.
inline constexpr std::string_view kBackupRole = "cairn:backup";
/// Gives its roles to every certificate whose name no other caller has.
inline constexpr std::string_view kAnyCertificate = "cairn:any-certificate";
/// The name of a certificate without exactly one common name is this, and its public key's hash.
inline constexpr std::string_view kKeyHashNamePrefix = "sha256:";

/// Returns the role for a user's own grants. Deleting the user deletes this role too.
[[nodiscard]] inline std::string OwnRoleOf(std::string_view user) {
  return "user:" + std::string(user);
}

/// Returns the name of a certificate, given its common name if it has exactly one.
[[nodiscard]] inline std::string CertificateName(const std::optional<std::string>& common_name,
                                                 const Hash& key_hash) {
  return common_name.value_or(std::string(kKeyHashNamePrefix) + key_hash.Hex());
}

/// Counts the changes of users and roles. 0 precedes the first change.
using UsersRevision = std::uint64_t;

struct Grant {
  /// The numbers are part of the chain's format.
  enum class Access : std::uint8_t { kRead = 1, kWrite = 2, kReadWrite = 3, kAppend = 4 };

  Access access = Access::kRead;
  std::string key = {};
  /// As in etcd: empty for the single `key`, and "\0" for no upper bound.
  std::string range_end = {};

  [[nodiscard]] KeyRange range() const;
  [[nodiscard]] bool reads() const { return access != Access::kWrite; }
  [[nodiscard]] bool writes() const {
    return access == Access::kWrite || access == Access::kReadWrite;
  }
  [[nodiscard]] bool HasRangeOf(const Grant& other) const {
    return key == other.key && range_end == other.range_end;
  }
  friend bool operator==(const Grant&, const Grant&) = default;
};
/// An empty prefix means all keys.
[[nodiscard]] Grant GrantOnPrefix(Grant::Access access, const std::string& prefix);

struct Credentials {
  LinkKey key = {};  ///< For the client port; all zeros if there is none.
  /// SHA-256 of the user's token, or of the login token that its password yields. Zero if it has
  /// neither, and until the first login of an imported user.
  Hash token_hash = {};
  std::string password_hash = {};  ///< etcd's bcrypt hash; empty if there is no password.
  std::string login_salt = {};     ///< The bcrypt setting that turns the password into the token.
  std::vector<Hash> certificates = {};   ///< SHA-256 of each accepted public key.
  bool accepts_any_certificate = false;  ///< Accepts every certificate with the user's name.

  friend bool operator==(const Credentials&, const Credentials&) = default;
};

struct User {
  std::set<std::string, std::less<>> roles = {};
  Credentials credentials = {};
  /// A tombstone: the name is not a user, and gets no rights from kAnyCertificate either.
  bool is_removed = false;
  bool is_in_file = false;     ///< Only in replies: the entry describes a [[client]] table.
  UsersRevision revision = 0;  ///< The last change of this entry.

  friend bool operator==(const User&, const User&) = default;
};

struct UserRole {
  std::vector<Grant> grants = {};  ///< Ascending by key.
  UsersRevision revision = 0;      ///< The last change of this entry.

  friend bool operator==(const UserRole&, const UserRole&) = default;
};

struct Users {
  std::map<std::string, User, std::less<>> users = {};
  std::map<std::string, UserRole, std::less<>> roles = {};
  UsersRevision revision = 0;

  /// Returns null for an unknown name and for a tombstone.
  [[nodiscard]] const User* FindUser(std::string_view name) const;
  friend bool operator==(const Users&, const Users&) = default;
};

/// One step of a kAuth request, which applies all its edits or none.
struct UserEdit {
  /// The numbers are part of the chain's format. The comments name the fields that each kind uses.
  enum class Kind : std::uint8_t {
    kAddUser = 1,          ///< user, credentials
    kRemoveUser = 2,       ///< user
    kSetKey = 3,           ///< user, credentials.key
    kSetSecret = 4,        ///< user, and the token or password in credentials
    kSetCertificates = 5,  ///< user, credentials.certificates
    /// Stores credentials.token_hash, if the user still has that password_hash and login_salt.
    kCompleteLogin = 6,
    kGrantRole = 7,    ///< user, role
    kRevokeRole = 8,   ///< user, role
    kAddRole = 9,      ///< role
    kRemoveRole = 10,  ///< role
    kGrant = 11,       ///< role, grant. Replaces a grant on the same range.
    kRevoke = 12,      ///< role, the range of grant
  };
  Kind kind = Kind::kAddUser;
  std::string user = {};
  std::string role = {};
  Grant grant = {};
  Credentials credentials = {};

  [[nodiscard]] bool has_user() const { return kind <= Kind::kRevokeRole; }
  [[nodiscard]] bool has_role() const { return kind >= Kind::kGrantRole; }
  friend bool operator==(const UserEdit&, const UserEdit&) = default;
};

/// Returns the role's grants, including those that kRoot and kBackupRole always have.
[[nodiscard]] std::vector<Grant> GrantsOf(std::string_view role, const Users& users);

[[nodiscard]] Status UsersNeedKeysError();
[[nodiscard]] Status NoUserError(std::string_view name);
[[nodiscard]] Status NoRoleError(std::string_view name);
/// Returns kUsage unless the name has 1 to 255 bytes of UTF-8, and no control characters.
[[nodiscard]] Status CheckClientName(std::string_view name);
/// Returns kUsage if the edit is invalid whatever the users are.
[[nodiscard]] Status CheckUserEdit(const UserEdit& edit);

/// The names of the entries that a change has added, changed or removed.
struct EditedNames {
  std::vector<std::string> users;
  std::vector<std::string> roles;
};
/// Applies valid edits as one change. On failure, `users` is unchanged, and the status has a Reason.
[[nodiscard]] Result<EditedNames> ApplyUserEdits(const std::vector<UserEdit>& edits, Users* users);

/// Returns text for people, such as `read the prefix "app/"`. It is safe to print, and has no secret.
[[nodiscard]] std::string DescribeGrant(const Grant& grant);
[[nodiscard]] std::string DescribeUserEdit(const UserEdit& edit);

}  // namespace cairn::api
