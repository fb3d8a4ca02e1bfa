#include "cli/admin/member.h"

#include <ostream>
#include <string>

#include "cli/admin/member_orders.h"
#include "cli/locks/end_signal.h"

namespace cairn::cli {
namespace {

int RunLead(const Invocation& verb, NodeId node) {
  const char* const name = "member lead";
  const OrderOutcome outcome = OrderLead(verb.client, node);
  if (verb.streams.console != nullptr) {
    return FinishOrder(verb, name, outcome);
  }
  if (!outcome.result.ok()) {
    return Reject(verb, name, Status(outcome.result.code, outcome.result.message));
  }
  *verb.streams.out << (verb.json
                            ? text::Dump({{"ok", true}, {"op", name}, {"leader", node}}) + "\n"
                            : outcome.text);
  return Written(verb.streams, Code::kOk);
}

int RunMemberChange(const Invocation& verb, const MemberVerb& change, const MemberWords& words) {
  const std::string name = std::string("member ") + change.name;
  const auto say = [&](const std::string& sentence) {
    *verb.streams.err << "cairn " << name << ": " << sentence << "\n" << std::flush;
  };
  // Catch the signal, so that it ends the wait with a message on the state of the change.
  if (verb.streams.console == nullptr) {
    CatchEnd();
  }
  return FinishOrder(verb, name, OrderMemberChange(verb.client, change, words, say, [] {
                       return TakeEnd() == 0;
                     }));
}

void AddMemberChange(CLI::App* member, const std::shared_ptr<Context>& context,
                     const MemberVerb& change) {
  auto words = std::make_shared<MemberWords>();
  CLI::App* command = AddVerb(member, context, change.name, change.what, std::make_shared<Words>(),
                              [&change, words](const Invocation& verb, const Words&) {
                                return RunMemberChange(verb, change, *words);
                              });
  command->add_option("N", words->node, "the node's id, 1 to 9")->required()->type_name("");
  if (change.kind == client::MemberOrder::Kind::kAdd) {
    command->add_flag("--learner", words->learner,
                      "the node gets all blocks and serves clients, but does not vote");
  }
  if (change.kind == client::MemberOrder::Kind::kAdd ||
      change.kind == client::MemberOrder::Kind::kReplace) {
    command
        ->add_option("--host", words->host,
                     "the node's machine; writes its entry and the cluster key into the cluster "
                     "file (default: the entry that the file has)")
        ->check(NotEmpty("name the node's machine"))
        ->type_name("HOST");
  }
  if (change.awaits_node) {
    command->add_flag("--no-wait", words->no_wait,
                      "return once the change is accepted, before the node has caught up");
  }
}

}  // namespace

void AddMemberCommands(CLI::App* app, const std::shared_ptr<Context>& context) {
  CLI::App* member = app->add_subcommand("member", "List, add, remove and replace nodes");
  member->require_subcommand(1);
  auto as_file = std::make_shared<bool>(false);
  AddVerb(member, context, "list", "Show the members, and how many failures the cluster tolerates",
          std::make_shared<Words>(),
          [as_file](const Invocation& verb, const Words&) {
            return FinishOrder(verb, "member list", OrderMemberList(verb.client, *as_file));
          })
      ->add_flag("--toml", *as_file, "print a cluster file with these members and the cluster key");
  for (const MemberVerb& change : kMemberVerbs) {
    AddMemberChange(member, context, change);
  }
  // N is stored in `other`, because `node` would make the client contact that node first.
  auto words = std::make_shared<Words>();
  CLI::App* lead = AddVerb(
      member, context, "lead", "Transfer the leadership to node N", words,
      [](const Invocation& verb, const Words& given) { return RunLead(verb, given.other); });
  AddNode(lead, "N", &words->other, "the new leader")->required();
}

}  // namespace cairn::cli
