#include "cli/admin/reload.h"

#include <map>
#include <ostream>
#include <set>
#include <string>
#include <vector>

#include "base/common/printable.h"
#include "base/text/json.h"
#include "base/text/text.h"
#include "client/admin.h"
#include "config/members_file.h"

namespace cairn::cli {
namespace {

std::vector<std::string> AccessDifferences(const api::AccessRules& rules,
                                           const config::Cluster& file) {
  std::vector<std::string> differences;
  api::AccessRules expected = config::AccessRulesOf(file);
  for (const auto& [name, rule] : rules) {
    if (const auto wanted = expected.extract(name); wanted.empty()) {
      differences.push_back("still has " + Printable(name, name.size()));
    } else if (wanted.mapped() != rule) {
      differences.push_back("has different settings for " + name);
    }
  }
  for (const auto& [name, rule] : expected) {
    differences.push_back("lacks " + name);
  }
  return differences;
}

}  // namespace

int ReloadKeys(const Invocation& command) {
  client::Client& client = *command.client;
  std::ostream& err = *command.streams.err;
  std::map<NodeId, Result<api::FaultDone>> replies;
  std::set<api::AccessRules> distinct_rules;
  client.LearnMembers();
  for (const config::NodeAddress& node : client.nodes()) {
    const auto& reply = replies.emplace(node.id, client::Reload(client, node.id)).first->second;
    if (reply.ok()) {
      distinct_rules.insert(reply->access);
    }
  }
  const bool nodes_differ = distinct_rules.size() > 1;
  Code code = nodes_differ ? Code::kIntegrity : Code::kOk;
  std::vector<NodeId> outdated;
  for (const auto& [node, reply] : replies) {
    code = reply.ok() ? code : reply.status().code();
    std::string message = reply.ok() ? reply->words : reply.status().message();
    const std::vector<std::string> differences =
        reply.ok() ? AccessDifferences(reply->access, client.cluster())
                   : std::vector<std::string>();
    if (!differences.empty()) {
      outdated.push_back(node);
      code = code == Code::kOk ? Code::kIntegrity : code;
      message += "; compared with your file, this node " + text::JoinWords(differences);
    }
    if (command.json) {
      const bool ok = reply.ok() && differences.empty();
      *command.streams.out << text::Dump({{"node", node},
                                          {"ok", ok},
                                          {"message", message},
                                          {"differences", differences}})
                           << "\n";
    } else {
      err << "node " << node << ": " << message << "\n";
    }
  }
  if (!outdated.empty()) {
    err << "cairn keys reload: " << (nodes_differ ? "the nodes admit different clients. " : "")
        << client.cluster().path << " is not in effect on " << text::NodesText(outdated)
        << ". If that file is the current one, copy it to every node and reload again.\n";
  }
  return Written(command.streams, code);
}

}  // namespace cairn::cli
