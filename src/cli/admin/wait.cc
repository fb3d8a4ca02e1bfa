#include "cli/admin/wait.h"

#include <algorithm>
#include <cstdlib>
#include <string>
#include <vector>

#include "base/common/return_if_error.h"
#include "cli/admin/wait_conditions.h"
#include "cli/invocation.h"

namespace cairn::cli {
namespace {

constexpr Micros kUsualWait = 30 * kSecond;

/// Returns kUsage if there is no condition, or if the conditions can never hold.
Status CheckWaitConditions(const WaitConditions& wanted, client::Client* client) {
  if (wanted.IsEmpty()) {
    return Status::Usage(
        "name a condition: --leader, --new-leader OLD, --no-leader, --up N, --down N, --caught-up "
        "N, --readmitted N or --same-tip");
  }
  if (wanted.no_leader && wanted.NeedLeader()) {
    return Status::Usage("--no-leader can be combined with --up and --down only");
  }
  std::vector<NodeId> nodes;
  for (const std::vector<NodeId>* running : {&wanted.up, &wanted.caught_up, &wanted.readmitted}) {
    nodes.insert(nodes.end(), running->begin(), running->end());
  }
  if (const auto both = std::ranges::find_first_of(nodes, wanted.down); both != nodes.end()) {
    return Status::Usage("node " + std::to_string(*both) +
                         " can't be both down and running; wait for one after the other");
  }
  nodes.insert(nodes.end(), wanted.down.begin(), wanted.down.end());
  for (const NodeId node : nodes) {
    CAIRN_RETURN_IF_ERROR(client->FindNode(node));
  }
  return Status::Ok();
}

int RunWait(const Invocation& verb, const WaitConditions& wanted, bool has_timeout) {
  if (const Status status = CheckWaitConditions(wanted, verb.client); !status.ok()) {
    return Reject(verb, "wait", status);
  }
  const WaitOutcome waited =
      Await(verb.client, wanted, has_timeout ? verb.client->timeout() : kUsualWait);
  OrderOutcome outcome{.result = client::ResultOf(waited.status)};
  outcome.more["tip"] = waited.leader ? text::Json(waited.leader->tip) : text::Json();
  outcome.more["tip_hash"] =
      waited.leader ? text::Json(waited.leader->tip_hash.Hex()) : text::Json();
  outcome.result.leader = waited.leader ? waited.leader->node : 0;
  if (waited.status.ok() && (wanted.leader || wanted.old_leader != 0)) {
    outcome.text = std::to_string(outcome.result.leader) + "\n";
  }
  return FinishOrder(verb, "wait", outcome);
}

}  // namespace

void AddWait(CLI::App* app, const std::shared_ptr<Context>& context) {
  const auto wanted = std::make_shared<WaitConditions>();
  CLI::App* verb = AddVerb(
      app, context, "wait", "Wait until the cluster is in a given state", std::make_shared<Words>(),
      [wanted, global = context->global](const Invocation& call, const Words&) {
        const char* const variable = std::getenv("CAIRN_TIMEOUT");
        return RunWait(call, *wanted,
                       global->timeout || (variable != nullptr && *variable != '\0'));
      });
  verb->get_option("--timeout")
      ->description("how long to wait (default: $CAIRN_TIMEOUT, else 30 seconds)");
  verb->add_flag("--leader", wanted->leader, "a majority follows one leader; prints its id");
  AddNode(verb, "--new-leader", &wanted->old_leader,
          "a majority follows a leader other than this node; prints its id");
  verb->add_flag("--no-leader", wanted->no_leader, "no node leads");
  AddNodes(verb, "--up", &wanted->up, "these nodes answer");
  AddNodes(verb, "--down", &wanted->down,
           "these nodes do not answer, and the others have noticed it");
  AddNodes(verb, "--caught-up", &wanted->caught_up,
           "these nodes have applied all that was written before the wait");
  AddNodes(verb, "--readmitted", &wanted->readmitted,
           "these nodes have caught up and vote again, as after the loss of their disks");
  verb->add_flag("--same-tip", wanted->same_tip,
                 "all members, except those named with --down, have applied the same newest block");
  verb->footer(
      "All conditions must hold at the same time. At the timeout the exit code is 3, or 4 if no "
      "leader has a majority.");
}

}  // namespace cairn::cli
