#include "cli/render/users_text.h"

#include <utility>

#include "base/common/coding.h"
#include "base/text/controls.h"
#include "base/text/text.h"
#include "config/cluster.h"
#include "core/access/caller_table.h"

namespace cairn::cli {
namespace {

std::string RoleText(const std::string& role) {
  return role == api::kRoot ? "admin" : "role " + text::Quote(role, role.size());
}

std::vector<std::string> CredentialKinds(const api::Credentials& credentials) {
  std::vector<std::string> kinds;
  if (credentials.key != LinkKey{}) {
    kinds.emplace_back("key");
  }
  if (!credentials.password_hash.empty() || !credentials.token_hash.IsZero()) {
    kinds.emplace_back(credentials.password_hash.empty() ? "token" : "password");
  }
  if (credentials.accepts_any_certificate || !credentials.certificates.empty()) {
    kinds.emplace_back(credentials.accepts_any_certificate ? "any certificate with this name"
                                                           : "pinned certificate");
  }
  return kinds;
}

/// Returns the user's author as `cairn chain` and `cairn history` show it.
std::string UserAuthorText(const std::string& name, const api::User& user) {
  return config::AuthorText({}, access::AuthorOf(name, user.credentials.key));
}

text::Json GrantJson(const std::string& role, const api::Grant& grant) {
  const api::KeyRange range = grant.range();
  return {{"role", role},
          {"read", grant.reads()},
          {"write", grant.writes()},
          {"append", grant.access == api::Grant::Access::kAppend},
          {"from", text::BytesToJson(range.from)},
          {"to", range.to.empty() ? text::Json() : text::BytesToJson(range.to)}};
}

}  // namespace

std::string RightsText(const std::vector<api::Grant>& grants,
                       const std::vector<std::string>& roles) {
  std::string text;
  for (const api::Grant& grant : grants) {
    text += (text.empty() ? "" : "; ") + api::DescribeGrant(grant);
  }
  for (const std::string& role : roles) {
    text += (text.empty() ? "" : "; ") + RoleText(role);
  }
  return text;
}

std::string RoleLines(const std::string& name, const api::Users& users) {
  std::string lines;
  for (const std::string& role : users.users.at(name).roles) {
    const std::string rights = RightsText(api::GrantsOf(role, users), {});
    if (role != api::OwnRoleOf(name)) {
      lines += "  " + RoleText(role) + (role == api::kRoot || rights.empty() ? "" : ": " + rights) +
               "\n";
    } else if (!rights.empty()) {
      lines += "  " + rights + "\n";
    }
  }
  return lines.empty() ? "  no keys\n" : lines;
}

std::string UsersText(const api::Users& users) {
  std::string text;
  for (const auto& [name, user] : users.users) {
    const std::vector<std::string> kinds = CredentialKinds(user.credentials);
    text += text::EscapeControls(name) + "  (" +
            (user.is_removed   ? "removed: no certificate with this name is accepted"
             : user.is_in_file ? "in the cluster file"
             : name == api::kAnyCertificate
                 ? "every certificate whose name is free"
                 : (kinds.empty() ? "no credentials" : text::JoinWords(kinds)) + "; writes as " +
                       UserAuthorText(name, user)) +
            ")\n";
    text += user.is_removed ? "" : RoleLines(name, users);
  }
  return text;
}

text::Json UsersJson(const api::Users& users) {
  text::Json list = text::Json::array();
  for (const auto& [name, user] : users.users) {
    text::Json entry{{"name", text::BytesToJson(name)},
                     {"source", user.is_removed   ? "removed"
                                : user.is_in_file ? "file"
                                                  : "user"},
                     {"author", UserAuthorText(name, user)},
                     {"key", user.credentials.key == LinkKey{}
                                 ? text::Json()
                                 : text::Json(keys::PublicKey{user.credentials.key}.ToBase64())},
                     {"credentials", CredentialKinds(user.credentials)},
                     {"certificates", text::Json::array()},
                     {"roles", user.roles},
                     {"grants", text::Json::array()}};
    for (const Hash& pin : user.credentials.certificates) {
      entry["certificates"].push_back(pin.Hex());
    }
    for (const std::string& role : user.roles) {
      for (const api::Grant& grant : api::GrantsOf(role, users)) {
        entry["grants"].push_back(GrantJson(role, grant));
      }
    }
    list.push_back(std::move(entry));
  }
  return {{"users", std::move(list)}};
}

}  // namespace cairn::cli
