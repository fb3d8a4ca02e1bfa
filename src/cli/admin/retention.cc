#include "client/retention.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <ostream>
#include <string>
#include <utility>
#include <vector>

#include "api/erasure_notes.h"
#include "api/json/status_json.h"
#include "base/system/clock.h"
#include "base/text/input_error.h"
#include "base/text/lines.h"
#include "base/text/text.h"
#include "cli/admin/admin_commands.h"
#include "cli/common/command_outcome.h"
#include "cli/render/retention_text.h"
#include "client/admin.h"
#include "client/erasure.h"
#include "process/interrupt.h"

namespace cairn::cli {
namespace {

constexpr Micros kPruneTimeout = 3600 * kSecond;
/// Longer than any cluster name.
constexpr std::size_t kMaxTypedNameBytes = 1024;
constexpr const char* kPruneInterrupted =
    "cairn prune: interrupted; pruning continues if the cluster has received the request, and "
    "`cairn status` "
    "shows the progress\n";

constexpr const char* kValuesRemain =
    "pruned values remain on some nodes; fix the cause, and prune again";

struct RetentionArgs {
  std::optional<std::string> policy = std::nullopt;
  std::optional<std::string> cluster_name = std::nullopt;
  bool drop_hashes = false;
  bool yes = false;
  bool no_wait = false;
};

/// Takes a description of the blocks to delete, and returns the cluster name that the user types.
using ClusterNamePrompt = std::function<std::string(const std::string& blocks)>;

void AddLeftovers(const std::vector<client::LeftoverFiles>& leftovers, CommandOutcome* outcome) {
  outcome->json_fields["leftovers"] = text::Json::array();
  for (const auto& [node, files, is_archive] : leftovers) {
    outcome->undone = is_archive ? outcome->undone : kValuesRemain;
    outcome->json_fields["leftovers"].push_back({{"node", node}, {"files", files}});
    outcome->text +=
        "node " + std::to_string(node) + " " + std::string(api::kLeftoverNotePrefix) + files + "\n";
  }
}

Status CheckClusterName(const client::Client& client, const std::string& name,
                        const std::string& command) {
  return name == client.cluster().name
             ? Status::Ok()
             : Status::Usage(text::QuoteUnlessSecret(name) +
                             " is not the name of the cluster; nothing was deleted. To continue, "
                             "type the name or use `cairn " +
                             command + " --yes`");
}

/// Returns true if the oldest block is older than `seconds`, or can't be read.
bool HasOlderBlocks(client::Client* client, std::uint64_t seconds) {
  Slot oldest = 1;
  for (const client::NodeReport& node : client->StatusOfAll()) {
    oldest = std::max(oldest, node.report ? node.report->replica.base : 0);
  }
  Micros time = 0;
  const Status read = client::ReadChain(
      *client, 0, oldest, oldest, [&time](const Block& block, Slot) { time = block.header.time; });
  return !read.ok() || time + seconds * kSecond < system::WallNow();
}

/// Asks for the cluster's name if the period is new or shorter, and older blocks exist.
Status ConfirmPeriod(client::Client* client, const RetentionPolicy& wanted,
                     const ClusterNamePrompt& prompt) {
  if (wanted.seconds == 0 || !prompt) {
    return Status::Ok();
  }
  const Result<RetentionPolicy> current = client::GetPolicy(*client);
  if (!current.ok() || (current->seconds != 0 && current->seconds <= wanted.seconds) ||
      !HasOlderBlocks(client, wanted.seconds)) {
    return current.status();
  }
  return CheckClusterName(*client, prompt("that are older than " + PeriodText(wanted)),
                          PolicyText(wanted));
}

/// Sets the named policy, or shows the current policy if none is named. A period that would delete
/// existing blocks must be confirmed through `prompt`, unless that is null.
CommandOutcome ExecuteRetain(client::Client* client, const std::optional<std::string>& policy_name,
                             bool drop_hashes, const ClusterNamePrompt& prompt,
                             const client::PruneProgressCallback& report) {
  const Result<RetentionPolicy> policy =
      policy_name   ? client::ParsePolicy(*policy_name, drop_hashes)
      : drop_hashes ? Status::Usage(
                          "--drop-hashes needs a policy, as in `retain compacted "
                          "--drop-hashes`; nothing was changed")
                    : client::GetPolicy(*client);
  CommandOutcome outcome;
  const Status allowed =
      policy_name && policy.ok() ? ConfirmPeriod(client, policy.value(), prompt) : policy.status();
  outcome.result = policy_name && allowed.ok() ? client::SetPolicy(*client, policy.value())
                                               : client::ToOperationResult(allowed);
  if (policy_name && outcome.result.ok() && policy->seconds != 0) {
    report("from now on the cluster deletes history that is older than " +
           PeriodText(policy.value()));
  }
  outcome.json_fields = json::PolicyJson(outcome.result.ok() ? &policy.value() : nullptr);
  outcome.text = outcome.result.ok() ? PolicyText(policy.value()) + "\n" : "";
  return outcome;
}

/// Prunes if `name` is the cluster's name. With `should_wait`, waits until the nodes have moved
/// their bases; the outcome is then partial if pruned values remain outside an archive.
CommandOutcome ExecutePrune(client::Client* client, const std::string& name, bool should_wait,
                            const client::PruneProgressCallback& progress) {
  std::string last;
  const auto report_once = [&](const std::string& args) {
    if (std::exchange(last, args) != args) {
      progress(args);
    }
  };
  CommandOutcome outcome;
  const Status named = CheckClusterName(*client, name, "prune");
  outcome.json_fields = {{"leftovers", nullptr}, {"base", nullptr}, {"pending_nodes", nullptr}};
  outcome.result = named.ok() ? client::Prune(*client, kPruneTimeout, report_once)
                              : client::ToOperationResult(named);
  if (!outcome.result.ok()) {
    return outcome;
  }
  const Slot base = outcome.result.slot;
  outcome.json_fields["base"] = base;
  if (!should_wait) {
    outcome.text = "the nodes will prune the blocks below slot " + text::CountText(base) + "\n";
    return outcome;
  }
  const std::vector<client::UnprunedNode> unpruned = client::AwaitBases(*client, base, report_once);
  outcome.text = PrunedText(base, unpruned);
  outcome.json_fields["pending_nodes"] = text::Json::array();
  for (const client::UnprunedNode& pending : unpruned) {
    outcome.json_fields["pending_nodes"].push_back(pending.node);
  }
  AddLeftovers(client::AwaitErasure(*client, unpruned, report_once), &outcome);
  outcome.undone = unpruned.empty() ? outcome.undone : kValuesRemain;
  return outcome;
}

/// Asks the user to confirm. Returns the first line of input, or "" if it can't be read.
std::string PromptForClusterName(const Invocation& command, const std::string& blocks) {
  if (command.streams.console_client != nullptr) {
    *command.streams.err << "this deletes all blocks " << blocks
                         << "; add the cluster's name to confirm\n";
    return "";
  }
  *command.streams.err << "This deletes all blocks of cluster "
                       << text::Quote(command.client->cluster().name) << " " << blocks
                       << ": old revisions, and the record of who wrote what. The current keys are "
                          "kept.\nType the name of the cluster to continue; anything else cancels: "
                       << std::flush;
  const Result<std::string> typed = command.streams.read_some(kMaxTypedNameBytes);
  if (!command.streams.to_terminal || !typed.ok() || !typed->ends_with('\n')) {
    *command.streams.err << "\n";
  }
  text::LineReader reader(typed.ok() ? std::string_view(typed.value()) : std::string_view());
  return std::string(reader.Next().value_or(text::Line{}).text);
}

int RunRetain(const Invocation& command, const RetentionArgs& args) {
  if (args.cluster_name && args.cluster_name != command.client->cluster().name) {
    return Reject(
        command, "retain",
        Status::Usage("only the cluster's name may follow the policy; nothing was changed"));
  }
  const ClusterNamePrompt prompt = args.yes || args.cluster_name
                                       ? ClusterNamePrompt()
                                       : std::bind_front(PromptForClusterName, command);
  const auto report = [&command](const std::string& text) { *command.streams.err << text << "\n"; };
  return ReportAdminOutcome(
      command, "retain",
      ExecuteRetain(command.client, args.policy, args.drop_hashes, prompt, report));
}

int RunPrune(const Invocation& command, const RetentionArgs& args) {
  const std::string name = args.cluster_name ? *args.cluster_name
                           : args.yes        ? command.client->cluster().name
                                             : PromptForClusterName(command, "up to now");
  const auto progress = [&command](const std::string& step) {
    if (command.streams.console_client == nullptr) {
      process::PrintOnInterrupt(
          kPruneInterrupted);  // The first step directly precedes the request.
    }
    *command.streams.err << "cairn prune: " << step << "\n" << std::flush;
  };
  return ReportAdminOutcome(command, "prune",
                            ExecutePrune(command.client, name, !args.no_wait, progress));
}

}  // namespace

void AddRetentionCommands(CLI::App* app, const std::shared_ptr<Context>& context) {
  auto args = std::make_shared<RetentionArgs>();
  CLI::App* retain = AddCommand(app, context, "retain",
                                "Show or set which blocks the cluster keeps", args, RunRetain);
  retain
      ->add_option("POLICY", args->policy,
                   "`all` keeps everything, `compacted` deletes what clients have compacted, and a "
                   "period such as 12h or 30d deletes what is older; for admins")
      ->type_name("");
  retain->add_flag(
      "--drop-hashes", args->drop_hashes,
      "delete the hashes of pruned blocks too; their receipts can't be refreshed then");
  retain->add_flag("--yes", args->yes, "do not ask before a period deletes existing blocks")
      ->needs("POLICY");

  CLI::App* prune = AddCommand(app, context, "prune",
                               "Delete all blocks up to now, and keep the present keys; for admins",
                               args, RunPrune);
  prune->add_flag("--yes", args->yes, "do not ask for the name of the cluster");
  prune->add_flag("--no-wait", args->no_wait,
                  "return once the cluster has agreed, before the nodes have deleted their blocks");
  for (CLI::App* subcommand : {retain, prune}) {
    subcommand->add_option("CLUSTER_NAME", args->cluster_name,
                           "the cluster's name, to confirm without a prompt");
  }
}

}  // namespace cairn::cli
