#include "core/access/caller_table.h"

#include <algorithm>
#include <utility>

#include "api/permission.h"
#include "base/common/return_if_error.h"
#include "base/text/text.h"
#include "core/chain/placeholder_key.h"

namespace cairn::access {
namespace {

using CredentialKind = api::Credential::Kind;

api::CallerPtr WithCredential(api::Caller caller, CredentialKind kind, const Hash& value) {
  caller.credential = {kind, value};
  return std::make_shared<const api::Caller>(std::move(caller));
}

api::Credentials CredentialsOf(const LinkKey& key, const api::FileClient& client) {
  return {.key = key == chain::PlaceholderKey(client.name) ? LinkKey{} : key,
          .token_hash = client.token_hash,
          .certificates = client.certificates.value_or(std::vector<Hash>()),
          .accepts_any_certificate = !client.certificates && !IsNodeName(client.name)};
}

/// Replaces each secret with a mark that it exists.
void HideSecrets(api::Credentials* credentials) {
  credentials->token_hash = credentials->token_hash.IsZero() ? Hash{} : Hash{{1}};
  credentials->password_hash = credentials->password_hash.empty() ? "" : "*";
  credentials->login_salt.clear();
}

}  // namespace

Author AuthorOf(const std::string& name, const LinkKey& key) {
  const LinkKey source = key == LinkKey{} ? chain::PlaceholderKey(name) : key;
  Author author;
  std::copy_n(source.begin(), author.bytes.size(), author.bytes.begin());
  return author;
}

CallerTable::CallerTable(FileAccess file, api::Users users, Startup startup, std::uint64_t number)
    : file_(std::move(file)), users_(std::move(users)), startup_(startup), number_(number) {
  for (const auto& [key, client] : file_.clients) {
    Add({*api::MakeCaller(client), CredentialsOf(key, client)});
  }
  AddUsers();
}

void CallerTable::AddUsers() {
  // Users with the same roles share their rights, which may have thousands of ranges.
  std::map<decltype(api::User::roles), std::shared_ptr<const api::Rights>> shared_rights;
  for (const auto& [name, user] : users_.users) {
    if (user.is_removed) {
      continue;
    }
    if (FindInFile(name, user.credentials) != nullptr) {
      clashes_.push_back(name);
      continue;
    }
    std::shared_ptr<const api::Rights>& rights = shared_rights[user.roles];
    if (rights == nullptr) {
      rights = std::make_shared<const api::Rights>(api::RightsOf(user, users_));
    }
    api::UsersRevision changed_at = user.revision;
    for (const std::string& role_name : user.roles) {
      const auto role = users_.roles.find(role_name);
      changed_at = std::max(changed_at, role == users_.roles.end() ? 0 : role->second.revision);
    }
    Add({{name, rights, AuthorOf(name, user.credentials.key), {}, users_.revision},
         user.credentials,
         changed_at});
  }
}

void CallerTable::Add(Account account) {
  account.caller.table_number = number_;
  const auto [entry, is_new] = accounts_.try_emplace(account.caller.author, account);
  if (!is_new) {
    return clashes_.push_back(account.caller.name);
  }
  const auto& [caller, credentials, changed_at] = entry->second;
  by_name_.emplace(caller.name, &entry->second);
  if (Admits(account) && credentials.key != LinkKey{}) {
    by_key_.emplace(credentials.key,
                    WithCredential(caller, CredentialKind::kKey, {credentials.key}));
  }
  if (Admits(account) && !credentials.token_hash.IsZero()) {
    by_token_.emplace(credentials.token_hash,
                      WithCredential(caller, CredentialKind::kToken, credentials.token_hash));
  }
}

const api::Caller* CallerTable::FindInFile(const std::string& name,
                                           const api::Credentials& credentials) const {
  const auto named = by_name_.find(name);
  const auto author = accounts_.find(AuthorOf(name, credentials.key));
  const api::CallerPtr by_token = ForTokenHash(credentials.token_hash);
  for (const api::Caller* const other :
       {named == by_name_.end() ? nullptr : &named->second->caller,
        author == accounts_.end() ? nullptr : &author->second.caller, by_token.get()}) {
    if (other != nullptr && other->users_revision == 0) {
      return other;
    }
  }
  return nullptr;
}

api::CallerPtr CallerTable::ForKey(const LinkKey& key) const {
  const auto found = by_key_.find(key);
  return found == by_key_.end() ? nullptr : found->second;
}

api::CallerPtr CallerTable::ForTokenHash(const Hash& token_hash) const {
  const auto found = by_token_.find(token_hash);
  return found == by_token_.end() ? nullptr : found->second;
}

api::CallerPtr CallerTable::ForCertificate(const std::string& name, const Hash& key_hash) const {
  if (name == api::kAnyCertificate || IsNodeName(name)) {
    return nullptr;
  }
  if (const auto found = by_name_.find(name); found != by_name_.end()) {
    const Account& account = *found->second;
    const bool is_accepted = account.credentials.accepts_any_certificate ||
                             std::ranges::count(account.credentials.certificates, key_hash) > 0;
    return is_accepted && Admits(account)
               ? WithCredential(account.caller, CredentialKind::kCertificate, key_hash)
               : nullptr;
  }
  const auto any = by_name_.find(api::kAnyCertificate);
  api::Caller caller = any == by_name_.end() ? api::Caller{} : any->second->caller;
  caller.name = name;
  caller.author = AuthorOf(name, {});
  return any != by_name_.end() && Admits(*any->second) && !users_.users.contains(name) &&
                 !accounts_.contains(caller.author)
             ? WithCredential(std::move(caller), CredentialKind::kCertificate, key_hash)
             : nullptr;
}

api::CallerPtr CallerTable::Current(const api::CallerPtr& caller) const {
  const auto& [kind, value] = caller->credential;
  if (caller->table_number == number_ || kind == CredentialKind::kNone) {
    return caller;
  }
  api::CallerPtr current = kind == CredentialKind::kKey     ? ForKey(value.bytes)
                           : kind == CredentialKind::kToken ? ForTokenHash(value)
                                                            : ForCertificate(caller->name, value);
  // Open calls keep their session, which belongs to the author.
  return current != nullptr && current->author == caller->author ? current : nullptr;
}

Status CallerTable::UnknownCallerError(const std::string& reason) const {
  return startup_ == Startup::kWithUsers
             ? Status::Unavailable(
                   "this node has just started, and admits users only once it has caught up with a "
                   "majority: ask another node, or try again in a moment")
             : Status::Denied(reason);
}

Status CallerTable::Refresh(api::CallerPtr* caller) const {
  if ((*caller)->table_number == number_) {
    return Status::Ok();
  }
  api::CallerPtr current = Current(*caller);
  if (current == nullptr) {
    return UnknownCallerError("the credential of " + text::Quote((*caller)->name) +
                              " was removed or replaced");
  }
  *caller = std::move(current);
  return Status::Ok();
}

Status CallerTable::Recheck(api::CallerPtr* caller, const api::CallBody& call) const {
  if (*caller == nullptr || (*caller)->table_number == number_ ||
      (*caller)->credential.kind == CredentialKind::kNone) {
    return Status::Ok();
  }
  CAIRN_RETURN_IF_ERROR(Refresh(caller));
  return api::CheckPermission(**caller, call);
}

bool CallerTable::IsCheckCurrent(const Author& author, api::UsersRevision checked_at) const {
  if (checked_at == 0 || checked_at == users_.revision) {
    return true;
  }
  // An unknown author may be a removed user, or a certificate whose name is no longer free.
  const auto found = accounts_.find(author);
  return found != accounts_.end() && found->second.is_user() &&
         found->second.changed_at <= checked_at;
}

const api::Rights* CallerTable::RightsOf(const Author& author,
                                         api::UsersRevision checked_at) const {
  if (const auto found = accounts_.find(author); found != accounts_.end()) {
    return found->second.caller.rights.get();
  }
  const auto any = by_name_.find(api::kAnyCertificate);
  return checked_at != 0 && any != by_name_.end() ? any->second->caller.rights.get() : nullptr;
}

Status CallerTable::CheckEdits(const std::vector<api::UserEdit>& edits) const {
  for (const api::UserEdit& edit : edits) {
    const bool is_own_role = !edit.has_user() && edit.role.starts_with(api::OwnRoleOf(""));
    const std::string name = is_own_role ? edit.role.substr(api::OwnRoleOf("").size()) : edit.user;
    const api::Caller* const other = FindInFile(name, edit.credentials);
    // Removing a user must remain possible, because that ends a clash.
    if (other != nullptr &&
        (edit.kind != api::UserEdit::Kind::kRemoveUser || users_.FindUser(name) == nullptr)) {
      const bool is_repeated = edit.kind == api::UserEdit::Kind::kAddUser && other->name == name;
      return {Code::kUsage,
              text::Quote(other->name) + " is in the cluster file" +
                  (other->name == name ? "; change it there, or choose another name"
                                       : " with the same key or token; give each its own"),
              is_repeated ? Reason::kUserExists : Reason::kNone};
    }
  }
  return Status::Ok();
}

Result<api::Users> CallerTable::List(const api::UsersCall& call) const {
  api::Users list{.revision = users_.revision};
  const bool wants_all = !call.user && !call.role;
  const auto wants_role = [&](const std::string& name) {
    return wants_all || call.role == name ||
           (!list.users.empty() && list.users.begin()->second.roles.contains(name));
  };
  const auto add_user = [&](const std::string& name, const api::User& user) {
    if (wants_all || (call.user == name && !user.is_removed)) {
      list.users.emplace(name, user);
    }
  };
  for (const auto& [key, client] : file_.clients) {
    if (!IsNodeName(client.name)) {
      const std::string role = api::OwnRoleOf(client.name);
      const bool is_admin = client.role == api::Role::kAdmin;
      add_user(client.name, {.roles = {is_admin ? std::string(api::kRoot) : role},
                             .credentials = CredentialsOf(key, client),
                             .is_in_file = true});
      if (!is_admin && wants_role(role)) {
        list.roles[role].grants = client.grants();
      }
    }
  }
  for (const auto& [name, user] : users_.users) {
    add_user(name, user);
  }
  for (const auto& [name, role] : users_.roles) {
    if (wants_role(name)) {
      list.roles.emplace(name, role);
    }
  }
  if (!wants_all && (call.user ? list.users.empty() : list.roles.empty())) {
    return call.user ? api::NoUserError(*call.user) : api::NoRoleError(*call.role);
  }
  for (auto& [name, user] : list.users) {
    if (!call.with_secrets) {
      HideSecrets(&user.credentials);
    }
  }
  return list;
}

std::optional<Hash> CallerTable::TokenHashOf(std::string_view name) const {
  const auto found = by_name_.find(name);
  return found == by_name_.end() || found->second->credentials.token_hash.IsZero()
             ? std::nullopt
             : std::optional(found->second->credentials.token_hash);
}

std::string CallerTable::NameOf(const Author& author) const {
  const auto found = accounts_.find(author);
  return found == accounts_.end() ? "" : found->second.caller.name;
}

std::vector<LinkKey> CallerTable::keys() const {
  std::vector<LinkKey> all;
  all.reserve(by_key_.size());
  for (const auto& [key, caller] : by_key_) {
    all.push_back(key);
  }
  return all;
}

}  // namespace cairn::access
