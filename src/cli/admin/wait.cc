#include <algorithm>
#include <string>
#include <vector>

#include "base/common/return_if_error.h"
#include "cli/admin/admin_commands.h"
#include "cli/common/invocation.h"
#include "health/wait_conditions.h"

namespace cairn::cli {
namespace {

/// Returns kUsage if there is no condition, or if the conditions can never hold.
Status CheckWaitConditions(const health::WaitConditions& conditions, client::Client* client) {
  if (conditions.IsEmpty()) {
    return Status::Usage(
        "name a condition: --leader, --new-leader OLD, --no-leader, --up N, --down N, --caught-up "
        "N, --readmitted N or --same-tip");
  }
  if (conditions.no_leader && conditions.NeedsLeader()) {
    return Status::Usage("--no-leader can be combined with --up and --down only");
  }
  std::vector<NodeId> nodes;
  for (const std::vector<NodeId>* running :
       {&conditions.up, &conditions.caught_up, &conditions.readmitted}) {
    nodes.insert(nodes.end(), running->begin(), running->end());
  }
  if (const auto both = std::ranges::find_first_of(nodes, conditions.down); both != nodes.end()) {
    return Status::Usage("node " + std::to_string(*both) +
                         " can't be both down and running; wait for one after the other");
  }
  nodes.insert(nodes.end(), conditions.down.begin(), conditions.down.end());
  for (const NodeId node : nodes) {
    CAIRN_RETURN_IF_ERROR(client->FindNode(node));
  }
  return Status::Ok();
}

int RunWait(const Invocation& command, const health::WaitConditions& conditions, Micros timeout) {
  if (const Status status = CheckWaitConditions(conditions, command.client); !status.ok()) {
    return Reject(command, "wait", status);
  }
  const health::WaitOutcome waited = health::WaitForConditions(command.client, conditions, timeout);
  CommandOutcome outcome{.result = client::ToOperationResult(waited.status)};
  outcome.json_fields["tip"] = waited.leader ? text::Json(waited.leader->tip) : text::Json();
  outcome.json_fields["tip_hash"] =
      waited.leader ? text::Json(waited.leader->tip_hash.Hex()) : text::Json();
  outcome.result.leader = waited.leader ? waited.leader->node : 0;
  if (waited.status.ok() && (conditions.leader || conditions.old_leader != 0)) {
    outcome.text = std::to_string(outcome.result.leader) + "\n";
  }
  return ReportAdminOutcome(command, "wait", outcome);
}

}  // namespace

void AddWait(CLI::App* parent, const std::shared_ptr<Context>& context) {
  const auto conditions = std::make_shared<health::WaitConditions>();
  CLI::App* app =
      AddCommand(parent, context, "wait", "Wait until the cluster is in a given state",
                 [conditions, global = context->global](const Invocation& command) {
                   return RunWait(command, *conditions, WaitTimeout(*global, *command.client));
                 });
  app->get_option("--timeout")
      ->description("how long to wait (default: $CAIRN_TIMEOUT, else 30 seconds)");
  app->add_flag("--leader", conditions->leader, "a majority follows one leader; prints its id");
  AddNode(app, "--new-leader", &conditions->old_leader,
          "a majority follows a leader other than this node; prints its id");
  app->add_flag("--no-leader", conditions->no_leader, "no node leads");
  AddNodes(app, "--up", &conditions->up, "these nodes answer");
  AddNodes(app, "--down", &conditions->down,
           "these nodes do not answer, and the others have noticed it");
  AddNodes(app, "--caught-up", &conditions->caught_up,
           "these nodes have applied all that was written before the wait");
  AddNodes(app, "--readmitted", &conditions->readmitted,
           "these nodes have caught up and vote again, as after the loss of their disks");
  app->add_flag("--same-tip", conditions->same_tip,
                "all members, except those named with --down, have applied the same newest block");
  app->footer(
      "All conditions must hold at the same time. At the timeout the exit code is 3, or 4 if no "
      "leader has a majority.");
}

}  // namespace cairn::cli
