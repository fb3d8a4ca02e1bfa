#pragma once
// An authenticated client and its rights. permission.h checks calls against them.

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "api/key_ranges.h"
#include "api/users.h"
#include "base/common/types.h"

namespace cairn::api {

enum class Role : std::uint8_t {
  kReader,  ///< Reads and watches keys, and sees the status and the trace.
  kWriter,  ///< Also changes keys and leases.
  kAdmin,   ///< Also manages the cluster and its users, and injects faults.
};
/// Returns "reader", "writer" or "admin".
[[nodiscard]] std::string_view NameOf(Role role);

/// A [[client]] table of the cluster file, or a node. If all three prefix lists are empty, its role
/// applies to all keys.
struct FileClient {
  std::string name;
  Role role = Role::kReader;
  std::vector<std::string> prefixes = {};
  Author author = {};
  Hash token_hash = {};  ///< SHA-256 of its HTTP token; zero if it has no token.
  std::vector<std::string> read_prefixes = {};    ///< Further keys that it may only read.
  std::vector<std::string> append_prefixes = {};  ///< Further keys that it may read and create.
  /// SHA-256 of each accepted public key. If unset, any certificate with its name is accepted.
  std::optional<std::vector<Hash>> certificates = {};

  [[nodiscard]] std::vector<Grant> grants() const;
  friend bool operator==(const FileClient&, const FileClient&) = default;
};

/// An empty set of ranges means no keys. Writing does not imply reading.
struct Rights {
  Role role = Role::kReader;
  KeyRanges readable = {};
  KeyRanges writable = {};
  KeyRanges appendable = {};
  bool may_back_up = false;  ///< A backup has all keys, and the hashes of passwords.
  std::set<std::string, std::less<>> roles = {};  ///< The roles that it may look up.
  std::string description = {};                   ///< Explains a denial.
};
/// Returns the rights of a reader or writer with these grants.
[[nodiscard]] Rights RightsFromGrants(const std::vector<Grant>& grants);
[[nodiscard]] Rights RightsOf(const FileClient& client);
[[nodiscard]] Rights RightsOf(const User& user, const Users& all);

/// How a caller has authenticated.
struct Credential {
  /// kNone is for the callers that a node makes up itself. Their rights never change.
  enum class Kind : std::uint8_t { kNone, kKey, kToken, kCertificate };

  Kind kind = Kind::kNone;
  Hash value = {};  ///< The key, the hash of the token, or the hash of the certificate's key.
};

struct Caller {
  std::string name;
  std::shared_ptr<const Rights> rights;  ///< Never null.
  Author author = {};
  Credential credential = {};
  /// For a user, the revision of the users from which its rights come. Otherwise 0.
  UsersRevision users_revision = 0;
  std::uint64_t table_number = 0;  ///< Identifies the table of callers that has made this object.

  [[nodiscard]] bool is_admin() const { return rights->role == Role::kAdmin; }
  [[nodiscard]] bool reads_all() const { return rights->readable.CoversAll(); }
  /// Returns true if the leases of other clients are hidden from the caller.
  [[nodiscard]] bool has_own_leases() const {
    return !reads_all() || (rights->role != Role::kReader && !rights->writable.CoversAll());
  }
};
using CallerPtr = std::shared_ptr<const Caller>;

/// Returns a caller without a credential.
[[nodiscard]] CallerPtr MakeCaller(const FileClient& client);

}  // namespace cairn::api
