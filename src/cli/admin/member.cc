#include "cli/admin/member.h"

#include <ostream>

namespace cairn::cli {
namespace {

int RunLead(const Invocation& verb, NodeId node) {
  const char* const name = "member lead";
  if (const Status known = verb.client->CheckNode(node); !known.ok()) {
    return Reject(verb, name, known);
  }
  const client::OperationResult result =
      verb.client->Manage({.kind = api::ManageCall::Kind::kLead, .node = node});
  if (!result.ok()) {
    return Reject(verb, name, Status(result.code, result.message));
  }
  *verb.streams.out << (verb.json ? text::Dump({{"ok", true}, {"op", name}, {"leader", node}})
                                  : result.value)
                    << "\n";
  return Written(verb.streams, Code::kOk);
}

}  // namespace

void AddMemberCommands(CLI::App* app, const std::shared_ptr<Context>& context) {
  CLI::App* member = app->add_subcommand("member", "Change the roles of nodes; for admins");
  member->require_subcommand(1);
  // The new leader is not the node to ask first, so it is `other`.
  auto words = std::make_shared<Words>();
  CLI::App* lead = AddVerb(
      member, context, "lead", "Have the leader hand over to node N", words,
      [](const Invocation& verb, const Words& given) { return RunLead(verb, given.other); });
  AddNode(lead, "N", &words->other, "the node that is to lead")->required();
}

}  // namespace cairn::cli
