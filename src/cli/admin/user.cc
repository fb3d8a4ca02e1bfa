#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "api/user_format.h"
#include "base/common/printable.h"
#include "base/common/return_if_error.h"
#include "base/text/text.h"
#include "cli/admin/admin_commands.h"
#include "cli/admin/user_credentials.h"
#include "cli/render/users_text.h"

namespace cairn::cli {
namespace {

using UserEditKind = api::UserEdit::Kind;
using UserEdits = std::vector<api::UserEdit>;

struct UserArgs {
  std::string name;
  std::string role;
  api::FileClient limits;  ///< Only the prefix lists are used.
  std::vector<std::string> member_of;
  CredentialArgs credentials;
};

/// The rights that the options name.
struct NamedRights {
  std::vector<api::Grant> grants = {};
  std::vector<std::string> roles = {};
};

/// The options mean what they mean in a [[client]] table. `may_be_empty` accepts no option at all,
/// which then means a writer of all keys.
Result<NamedRights> ParseRights(const UserArgs& args, bool may_be_empty) {
  api::FileClient client = args.limits;
  client.role = args.role == "reader" ? api::Role::kReader : api::Role::kWriter;
  const auto lists = {client.prefixes, client.read_prefixes, client.append_prefixes};
  const bool has_prefixes = !std::ranges::all_of(lists, &std::vector<std::string>::empty);
  if (std::ranges::any_of(lists,
                          [](const auto& list) { return std::ranges::count(list, "") > 0; })) {
    return Status::Usage("a prefix is empty; for all keys, pass --role without a prefix");
  }
  if ((args.role == "admin" && has_prefixes) ||
      (args.role == "reader" && !client.append_prefixes.empty())) {
    return Status::Usage("these prefixes do not fit the role " + args.role +
                         "; pass --role writer");
  }
  NamedRights rights{.roles = args.member_of};
  if (args.role == "admin") {
    rights.roles.emplace_back(api::kRoot);
  } else if (has_prefixes || !args.role.empty() || (may_be_empty && rights.roles.empty())) {
    rights.grants = client.grants();
  }
  return rights.grants.empty() && rights.roles.empty()
             ? Status::Usage("name the rights with --role, a prefix or --member-of")
             : Result<NamedRights>(rights);
}

Result<api::Users> FetchUsers(client::Client* client, const api::UsersCall& call) {
  const client::OperationResult result = client->ReadUsers(call);
  CAIRN_RETURN_IF_ERROR(Status(result.code, result.message, result.reason));
  std::optional<api::Users> users = api::DecodeUsers(result.value);
  return users ? Result<api::Users>(*std::move(users))
               : Status::Other("the node's list of users is malformed");
}

/// Returns true if a holder of `held` may do all that `wanted` adds to reading, or else may read.
bool GivesAccess(const api::Grant& held, const api::Grant& wanted) {
  return wanted.writes()                              ? held.writes()
         : wanted.access == api::Grant::Access::kRead ? held.reads()
                                                      : held.access != api::Grant::Access::kRead;
}

/// Appends the edits that add the rights to those that `users` shows. They never reduce a right.
void PlanGrants(const std::string& name, const NamedRights& rights, const api::Users& users,
                UserEdits* edits) {
  const std::string own = api::OwnRoleOf(name);
  const auto role = users.roles.find(own);
  std::vector<api::Grant> held =
      role == users.roles.end() ? std::vector<api::Grant>() : role->second.grants;
  if (!rights.grants.empty() && role == users.roles.end()) {
    edits->push_back({UserEditKind::kAddRole, {}, own});
    edits->push_back({UserEditKind::kGrantRole, name, own});
  }
  for (api::Grant grant : rights.grants) {
    // A grant replaces the one on the same range.
    for (const api::Grant& other : held) {
      if (other.HasRangeOf(grant) && other.access != grant.access) {
        grant.access = other.writes() || grant.writes() ? api::Grant::Access::kReadWrite
                                                        : api::Grant::Access::kAppend;
      }
    }
    held.push_back(grant);
    edits->push_back({UserEditKind::kGrant, {}, own, grant});
  }
  for (const std::string& other : rights.roles) {
    edits->push_back({UserEditKind::kGrantRole, name, other});
  }
}

/// Returns the first of the user's roles that gives the right, even on a part of its keys, or "".
std::string FindRoleThatGives(const std::string& name, const api::Grant& wanted,
                              const api::Users& users) {
  const api::KeyRange range = wanted.range();
  for (const std::string& role : users.FindUser(name)->roles) {
    if (std::ranges::any_of(api::GrantsOf(role, users), [&](const api::Grant& held) {
          const api::KeyRange other = held.range();
          return GivesAccess(held, wanted) && (other.to.empty() || range.from < other.to) &&
                 (range.to.empty() || other.from < range.to);
        })) {
      return role;
    }
  }
  return "";
}

std::string RemainingRightText(const std::string& role, const std::string& verb,
                               const api::Grant& grant) {
  return "the role " + text::Quote(role, role.size()) + " " + verb + " this user " +
         api::DescribeGrant(grant) +
         ", or a part of it; `cairn user list` shows what else to revoke";
}

/// Returns a sentence if the user can still read keys of the revoked grants, or else "". That does
/// not prevent the revocation, or an admin could not turn a writer into a reader.
std::string DescribeRemainingReads(const std::string& name, const NamedRights& revoked,
                                   const api::Users& after) {
  for (api::Grant grant : revoked.grants) {
    grant.access = api::Grant::Access::kRead;
    if (const std::string role = FindRoleThatGives(name, grant, after); !role.empty()) {
      return RemainingRightText(role, "still lets", grant);
    }
  }
  return "";
}

Result<UserEdits> PlanRevoke(const std::string& name, const NamedRights& rights, api::Users users) {
  const std::string own = api::OwnRoleOf(name);
  const std::vector<api::Grant> held = api::GrantsOf(own, users);
  UserEdits edits;
  for (const std::string& role : rights.roles) {
    edits.push_back({UserEditKind::kRevokeRole, name, role});
  }
  std::string missing;
  for (const api::Grant& grant : rights.grants) {
    if (std::ranges::count(held, grant) > 0) {
      edits.push_back({UserEditKind::kRevoke, {}, own, grant});
    } else {
      missing = api::DescribeGrant(grant);
    }
  }
  CAIRN_RETURN_IF_ERROR(api::ApplyUserEdits(edits, &users).status());
  for (const api::Grant& grant : rights.grants) {
    if (const std::string role = FindRoleThatGives(name, grant, users); !role.empty()) {
      return Status(Code::kConditionFailed, RemainingRightText(role, "would still let", grant));
    }
  }
  return missing.empty() ? Result<UserEdits>(edits)
                         : Status::NotFound("this user has no grant to " + missing +
                                            "; `cairn user list NAME` shows its rights");
}

/// Sends the edits. `created` holds their new secrets. After a success, `done` reports it, and
/// `undone` is as in CommandOutcome.
int ChangeUser(const Invocation& command, const std::string& op, const Result<UserEdits>& edits,
               const NewCredentials& created, const std::string& done,
               const std::string& undone = "") {
  const std::string value = edits.ok() ? api::EncodeUserEdits(edits.value()) : "";
  const Status valid = edits.ok() ? api::DecodeUserEdits(value).status() : edits.status();
  CommandOutcome outcome{.result = valid.ok() ? command.client->Do({Op::kAuth, {}, value})
                                              : client::ToOperationResult(valid)};
  if (!outcome.result.ok() && outcome.result.code != Code::kUnknownOutcome) {
    created.Discard();
    return ReportAdminOutcome(command, op, outcome);
  }
  std::string message = outcome.result.ok() ? done : "";
  outcome.undone = outcome.result.ok() ? undone : "";
  if (!outcome.result.ok()) {
    outcome.result.message =
        "no majority has confirmed the change, which may still be applied; keep any new "
        "credentials, and check the result with `cairn user list`";
  }
  if (!created.files.empty()) {
    outcome.json_fields["files"] = created.files;
    message += "The new credentials are in " + text::JoinWords(created.files) + ".\n";
  }
  if (!created.token.empty()) {
    outcome.json_fields["token"] = created.token;
    outcome.text = created.token + "\n";
    message += "The token is shown only now:\n";
  }
  *command.streams.err << (command.json ? "" : message);
  return ReportAdminOutcome(command, op, outcome);
}

std::string UserText(const UserArgs& args) {
  return "user " + text::Quote(args.name, api::kMaxClientNameBytes);
}

/// Checks what can be checked before a secret is typed or saved.
Status CheckNewCredentials(const Invocation& command, const UserArgs& args) {
  if (MayBeSecret(args.name) && !args.name.starts_with(api::kKeyHashNamePrefix)) {
    return Status::Usage("the name looks like a token or a key; give a name such as app");
  }
  return command.client->cluster().has_keys() ? api::CheckUserEdit({.user = args.name})
                                              : api::UsersNeedKeysError();
}

int RunUserAdd(const Invocation& command, const UserArgs& args) {
  const Result<NamedRights> rights =
      ParseRights(args, /*may_be_empty=*/args.name != api::kAnyCertificate);
  const Status valid = rights.ok() ? CheckNewCredentials(command, args) : rights.status();
  const Result<NewCredentials> created =
      valid.ok() ? CreateCredentials(command, args.name, args.credentials) : valid;
  if (!created.ok()) {
    return Reject(command, "user add", created.status());
  }
  UserEdits edits = {{.user = args.name, .credentials = created->stored}};
  PlanGrants(args.name, rights.value(), {}, &edits);
  return ChangeUser(
      command, "user add", edits, created.value(),
      "Added the " + UserText(args) + ": " + RightsText(rights->grants, rights->roles) + ".\n");
}

int RunUserRenew(const Invocation& command, const UserArgs& args) {
  const Status valid = CheckNewCredentials(command, args);
  const Result<NewCredentials> created =
      valid.ok() ? CreateCredentials(command, args.name, args.credentials) : valid;
  if (!created.ok()) {
    return Reject(command, "user renew", created.status());
  }
  const api::Credentials& stored = created->stored;
  UserEdits edits;
  std::vector<std::string> replaced;
  for (const auto& [kind, is_new, name] :
       {std::tuple(UserEditKind::kSetKey, stored.key != LinkKey{}, "key"),
        {UserEditKind::kSetSecret, !stored.token_hash.IsZero(), "token or password"},
        {UserEditKind::kSetCertificates, !stored.certificates.empty(), "certificates"}}) {
    if (is_new) {
      edits.push_back({.kind = kind, .user = args.name, .credentials = stored});
      replaced.emplace_back(name);
    }
  }
  return ChangeUser(command, "user renew", edits, created.value(),
                    "Replaced the " + text::JoinWords(replaced) + " of the " + UserText(args) +
                        ". Its other credentials stay valid.\n");
}

int RunUserRemove(const Invocation& command, const UserArgs& args) {
  const Status exists = FetchUsers(command.client, {.user = args.name}).status();
  if (!exists.ok() && exists.reason() != Reason::kNoUser) {
    return Reject(command, "user remove", exists);
  }
  return ChangeUser(command, "user remove", UserEdits{{UserEditKind::kRemoveUser, args.name}}, {},
                    exists.ok() ? "Removed the " + UserText(args) + ".\n"
                                : "There was no " + UserText(args) +
                                      ". Certificates with this name are refused from now on.\n");
}

int ChangeRights(const Invocation& command, const UserArgs& args, bool grants) {
  const std::string op = grants ? "user grant" : "user revoke";
  const Result<NamedRights> rights = ParseRights(args, /*may_be_empty=*/false);
  const Result<api::Users> users =
      rights.ok() ? FetchUsers(command.client, {.user = args.name}) : rights.status();
  const api::User* const user = users.ok() ? users->FindUser(args.name) : nullptr;
  if (user == nullptr || user->is_in_file) {
    return Reject(command, op,
                  users.ok() ? Status::Usage("this client is in the cluster file; change it there")
                             : users.status());
  }
  if (grants && args.role.empty() && !args.limits.prefixes.empty() &&
      api::RightsOf(*user, users.value()).writable.empty()) {
    return Reject(
        command, op,
        Status::Usage("this user is not a writer; add --role writer or --role reader to --prefix"));
  }
  UserEdits added;
  PlanGrants(args.name, rights.value(), users.value(), &added);
  const Result<UserEdits> edits =
      grants ? added : PlanRevoke(args.name, rights.value(), users.value());
  api::Users after = users.value();
  const bool is_known = edits.ok() && api::ApplyUserEdits(edits.value(), &after).ok();
  return ChangeUser(
      command, op, edits, {},
      (grants ? "Granted to the " : "Revoked from the ") + UserText(args) + ": " +
          RightsText(rights->grants, rights->roles) + ".\n" +
          (is_known ? "Its rights are now:\n" + RoleLines(args.name, after) : ""),
      is_known && !grants ? DescribeRemainingReads(args.name, rights.value(), after) : "");
}

int RunUserList(const Invocation& command, const UserArgs& args) {
  const Result<api::Users> users = FetchUsers(
      command.client, args.name.empty() ? api::UsersCall{} : api::UsersCall{.user = args.name});
  return users.ok() ? ReportAdminOutcome(command, "user list",
                                         {.result = client::ToOperationResult(Status::Ok()),
                                          .text = UsersText(users.value()),
                                          .json_fields = UsersJson(users.value())})
                    : Reject(command, "user list", users.status());
}

}  // namespace

void AddUserCommands(CLI::App* app, const std::shared_ptr<Context>& context) {
  CLI::App* user = app->add_subcommand("user", "Add and remove users, and change their rights");
  user->require_subcommand(1);
  const auto add = [&](const char* name, const char* description, auto run, bool has_rights,
                       bool has_credentials) {
    const auto args = std::make_shared<UserArgs>();
    CLI::App* command = AddCommand(user, context, name, description, args, run);
    CLI::Option* const name_option = AddBytes(command, "NAME", &args->name, "the user's name");
    name_option->required(std::string_view(name) != "list");
    if (has_rights) {
      command
          ->add_option("--role", args->role,
                       "reader, writer (default) or admin; without a prefix, of all keys")
          ->check(CLI::IsMember({"reader", "writer", "admin"}).description(""))
          ->type_name("ROLE");
      AddPrefixOptions(command, &args->limits, name_option, "the user");
      command
          ->add_option("--member-of", args->member_of,
                       "a role that etcd's API has created, or cairn:backup; repeatable")
          ->allow_extra_args(false)
          ->type_name("ROLE");
    }
    if (has_credentials) {
      AddCredentialOptions(command, &args->credentials);
    }
  };
  add("list", "Show the users and file clients, with their rights", RunUserList, false, false);
  add("add", "Add a user, and create its credentials", RunUserAdd, true, true);
  add("remove", "Remove a user at once", RunUserRemove, false, false);
  add(
      "grant", "Give a user more rights",
      [](const Invocation& command, const UserArgs& args) {
        return ChangeRights(command, args, true);
      },
      true, false);
  add(
      "revoke", "Take rights from a user",
      [](const Invocation& command, const UserArgs& args) {
        return ChangeRights(command, args, false);
      },
      true, false);
  add("renew", "Replace a user's key, token, password or certificates", RunUserRenew, false, true);
}

}  // namespace cairn::cli
