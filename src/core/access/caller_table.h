#pragma once
// The table of everybody who may call a node: the nodes, the file clients and the users. It is
// immutable, so all ports and the leader share it. The replica builds a new table when the cluster
// file or the applied users change.
//
// A caller has one source. If a user has the name, token or author of a file client or a node, the
// table leaves the user out, and reports the clash.

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/call.h"
#include "api/caller.h"
#include "api/users.h"
#include "base/common/members.h"
#include "base/common/status.h"

namespace cairn::access {

/// What the cluster file and the member table say about callers.
struct FileAccess {
  std::map<LinkKey, api::FileClient> clients = {};  ///< Empty if the cluster has no keys.
  bool plain_links = false;                         ///< Clients without a key are accepted too.
  bool requires_certificate = false;  ///< Over HTTP, tokens and logins also need a certificate.
};

/// A node's replay passes through old users, so it admits none until it has applied a read point.
enum class Startup : std::uint8_t {
  kDone,
  kWithoutUsers,  ///< The state is not empty and has no users, so unknown credentials are denied.
  kWithUsers,     ///< Unknown credentials may be a user's, so the node is unavailable to them.
};

class CallerTable {
 public:
  /// `number` must differ from that of all other tables of this process.
  CallerTable(FileAccess file, api::Users users, Startup startup, std::uint64_t number);

  // These functions return null for an unknown credential.
  [[nodiscard]] api::CallerPtr ForKey(const LinkKey& key) const;
  [[nodiscard]] api::CallerPtr ForTokenHash(const Hash& token_hash) const;
  /// `key_hash` is the SHA-256 of the public key of a verified certificate.
  [[nodiscard]] api::CallerPtr ForCertificate(const std::string& name, const Hash& key_hash) const;
  /// Returns the caller that the credential of `caller`, from any table, identifies in this table.
  /// Requires: `caller` is not null.
  [[nodiscard]] api::CallerPtr Current(const api::CallerPtr& caller) const;
  /// Returns the error for an unknown credential: kDenied with `reason`, or else kUnavailable.
  [[nodiscard]] Status UnknownCallerError(const std::string& reason) const;

  /// Replaces `*caller` with Current, or returns UnknownCallerError if there is none.
  [[nodiscard]] Status Refresh(api::CallerPtr* caller) const;
  /// Checks a call again if another table has checked it. `*caller` may be null.
  [[nodiscard]] Status Recheck(api::CallerPtr* caller, const api::CallBody& call) const;
  /// Returns false if the author's rights may have changed since `checked_at`, which is a
  /// Caller::users_revision. The leader uses it to fence the checks of other nodes.
  [[nodiscard]] bool IsCheckCurrent(const Author& author, api::UsersRevision checked_at) const;
  /// Returns the rights of a request's author, or null. Requires: IsCheckCurrent.
  [[nodiscard]] const api::Rights* RightsOf(const Author& author,
                                            api::UsersRevision checked_at) const;
  /// Returns kUsage if an edit would change a file client, or give a user its credentials.
  [[nodiscard]] Status CheckEdits(const std::vector<api::UserEdit>& edits) const;

  /// Returns the users and roles that the call selects. A file client appears as a user with its
  /// own role.
  [[nodiscard]] Result<api::Users> List(const api::UsersCall& call) const;
  /// Returns the hash of the named caller's token; nullopt if it has none.
  [[nodiscard]] std::optional<Hash> TokenHashOf(std::string_view name) const;
  /// Returns "" for an unknown author.
  [[nodiscard]] std::string NameOf(const Author& author) const;
  /// Returns the keys that may connect to the client port.
  [[nodiscard]] std::vector<LinkKey> keys() const;
  /// Returns the names of the users that were left out.
  [[nodiscard]] const std::vector<std::string>& clashes() const { return clashes_; }
  [[nodiscard]] const FileAccess& file() const { return file_; }
  [[nodiscard]] const api::Users& users() const { return users_; }
  [[nodiscard]] Startup startup() const { return startup_; }
  [[nodiscard]] bool admits_users() const { return startup_ == Startup::kDone; }
  [[nodiscard]] bool has_keys() const { return !file_.clients.empty(); }

 private:
  struct Account {
    api::Caller caller;  // Without a credential.
    api::Credentials credentials;
    api::UsersRevision changed_at = 0;  // The last change of the user or of one of its roles.

    [[nodiscard]] bool is_user() const { return caller.users_revision != 0; }
  };

  void Add(Account account);
  void AddUsers();
  [[nodiscard]] bool Admits(const Account& account) const {
    return !account.is_user() || admits_users();
  }
  /// Returns the file client or node that has this name, key or token, or null.
  [[nodiscard]] const api::Caller* FindInFile(const std::string& name,
                                              const api::Credentials& credentials) const;

  const FileAccess file_;
  const api::Users users_;
  const Startup startup_;
  const std::uint64_t number_;
  std::map<Author, Account> accounts_;
  std::map<std::string_view, const Account*> by_name_;
  std::map<LinkKey, api::CallerPtr> by_key_;
  std::map<Hash, api::CallerPtr> by_token_;
  std::vector<std::string> clashes_;
};
using CallerTablePtr = std::shared_ptr<const CallerTable>;

/// Returns the author of a user's writes. It comes from the key, or else from the name.
[[nodiscard]] Author AuthorOf(const std::string& name, const LinkKey& key);

}  // namespace cairn::access
