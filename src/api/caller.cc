#include "api/caller.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/text/text.h"

namespace cairn::api {
namespace {

std::string DescribeFileRights(const FileClient& client) {
  std::string text = "the key " + text::Quote(client.name) +
                     (client.role == Role::kAdmin ? " is an " : " is a ") +
                     std::string(NameOf(client.role));
  const auto add = [&text](const std::string& lead, const std::vector<std::string>& prefixes) {
    for (std::size_t i = 0; i < prefixes.size(); ++i) {
      text += (i == 0 ? lead + " the keys that begin with " : " or ") + text::Quote(prefixes[i]);
    }
  };
  add(" of", client.prefixes);
  add(", and may only read", client.read_prefixes);
  add(", and may only read and create", client.append_prefixes);
  return text + "; its [[client]] table in the nodes' cluster file says so";
}

}  // namespace

std::string_view NameOf(Role role) {
  return role == Role::kReader ? "reader" : role == Role::kWriter ? "writer" : "admin";
}

std::vector<Grant> FileClient::grants() const {
  using enum Grant::Access;
  const Grant::Access own = role == Role::kReader ? kRead : kReadWrite;
  std::vector<Grant> all;
  for (const auto& [list, access] :
       {std::pair(&prefixes, own), {&read_prefixes, kRead}, {&append_prefixes, kAppend}}) {
    for (const std::string& prefix : *list) {
      all.push_back(GrantOnPrefix(access, prefix));
    }
  }
  return all.empty() ? std::vector{GrantOnPrefix(own, "")} : all;
}

Rights RightsFromGrants(const std::vector<Grant>& grants) {
  std::vector<KeyRange> readable;
  std::vector<KeyRange> writable;
  std::vector<KeyRange> appendable;
  for (const Grant& grant : grants) {
    if (grant.reads()) {
      readable.push_back(grant.range());
    }
    if (grant.access != Grant::Access::kRead) {
      (grant.writes() ? writable : appendable).push_back(grant.range());
    }
  }
  const Role role = writable.empty() && appendable.empty() ? Role::kReader : Role::kWriter;
  return {role, KeyRanges(std::move(readable)), KeyRanges(std::move(writable)),
          KeyRanges(std::move(appendable))};
}

Rights RightsOf(const FileClient& client) {
  Rights rights = RightsFromGrants(client.grants());
  rights.role = client.role;
  rights.may_back_up = rights.readable.CoversAll();
  rights.roles = {OwnRoleOf(client.name)};
  rights.description = DescribeFileRights(client);
  return rights;
}

Rights RightsOf(const User& user, const Users& all) {
  std::vector<Grant> grants;
  for (const std::string& role : user.roles) {
    std::ranges::move(GrantsOf(role, all), std::back_inserter(grants));
  }
  Rights rights = RightsFromGrants(grants);
  rights.role = user.roles.contains(kRoot) ? Role::kAdmin : rights.role;
  rights.may_back_up = user.roles.contains(kRoot) || user.roles.contains(kBackupRole);
  rights.roles = user.roles;
  return rights;
}

CallerPtr MakeCaller(const FileClient& client) {
  return std::make_shared<const Caller>(
      Caller{client.name, std::make_shared<const Rights>(RightsOf(client)), client.author});
}

}  // namespace cairn::api
