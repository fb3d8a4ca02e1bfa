#include "cli/client_commands.h"

#include <cctype>
#include <iostream>
#include <memory>
#include <utility>

#include "cli/admin/admin_commands.h"
#include "cli/admin/bench.h"
#include "cli/admin/trace.h"
#include "cli/admin/verify_cluster.h"
#include "cli/backup/backup_commands.h"
#include "cli/command.h"
#include "cli/crashtest/crashtest_command.h"
#include "cli/data/key_commands.h"
#include "cli/locks/lease_commands.h"
#include "cli/proofs/proof_commands.h"
#include "cli/render/fault_syntax.h"
#include "client/admin.h"
#include "client/cluster_faults.h"

namespace cairn::cli {
namespace {

/// Returns 0 only if there is a leader with a majority, and no nodes are known to disagree.
int RunStatus(const Invocation& command) {
  const client::ClusterReports reports = client::PollAllNodes(*command.client);
  const Summary summary = Summarize(reports.members);
  if (command.json && command.streams.console_client != nullptr) {
    ReportResult(command, {"status", {}, {}}, client::ToOperationResult(summary.problem), "");
  }
  if (command.json) {
    *command.streams.out << text::Dump(StatusJson(reports.members, summary, reports.non_members))
                         << "\n";
    for (const std::string& warning : summary.warnings) {
      *command.streams.err << "!!! " << warning << "\n";
    }
  } else {
    *command.streams.out << StatusText(reports.members, summary, reports.non_members);
  }
  return FinishOutput(command.streams, summary.problem.code());
}

struct ChainArgs {
  std::optional<Slot> from;
  std::optional<Slot> to;
};

int RunChain(const Invocation& command, const ChainArgs& args) {
  const Status status = client::ReadChain(
      *command.client, command.node, args.from, args.to,
      [&command](const Block& block, Slot decided) {
        if (command.json) {
          *command.streams.out << text::Dump(BlockJson(block, command.client->cluster())) << "\n";
        } else {
          *command.streams.out << BlockText(block, command.client->cluster())
                               << (block.slot() > decided
                                       ? "  (this node does not yet know it as decided)\n"
                                       : "");
        }
      });
  if (!status.ok()) {
    Reject(command, "chain", status);
  }
  return FinishOutput(command.streams, status.code());
}

/// Returns 6 if nodes differ or a block does not verify, 4 if there is no majority.
int PrintVerdict(const Invocation& command, bool full) {
  const ClusterVerdict verdict = VerifyCluster(command.client, full);
  *command.streams.out << (command.json ? "" : VerdictText(verdict));
  const int code = FinishJob(command.streams, "verify", verdict.undone,
                             command.json ? std::optional(VerdictJson(verdict)) : std::nullopt);
  if (!verdict.status.ok()) {
    *command.streams.err << "cairn verify: " << verdict.status.message() << "\n";
  }
  return code == 0 ? ExitCode(verdict.status.code()) : code;
}

int ReportFaultResult(const Invocation& command, const std::string& name,
                      const Result<std::string>& result) {
  if (command.json) {
    text::Json json =
        OperationJson({name, {}, {}}, client::ToOperationResult(result.status()), false);
    if (result.ok()) {
      json["message"] = result.value();
    }
    *command.streams.out << text::Dump(json) << "\n";
  } else if (result.ok()) {
    *command.streams.err << result.value() << "\n";
  } else {
    *command.streams.err << "cairn fault: " << result.status().message() << "\n";
  }
  return FinishOutput(command.streams, result.status().code());
}

void AddStatusAndChain(CLI::App* app, const std::shared_ptr<Context>& context) {
  AddCommand(app, context, "status",
             "Show the nodes; exit code 4 if none is ready, 6 if they disagree or lost files",
             RunStatus);

  auto range = std::make_shared<ChainArgs>();
  CLI::App* chain =
      AddCommand(app, context, "chain", "Print the blocks that a node has", range, RunChain);
  AddNode(chain, "--node", &context->node, "the node to read from (default: any that answers)");
  chain
      ->add_option_function<Slot>(
          "--from", [range](const Slot& slot) { range->from = slot; },
          "the first slot (default: the oldest)")
      ->type_name("SLOT");
  chain
      ->add_option_function<Slot>(
          "--to", [range](const Slot& slot) { range->to = slot; },
          "the last slot (default: the newest)")
      ->type_name("SLOT");
}

void AddLinkFault(CLI::App* fault, const std::shared_ptr<Context>& context, const std::string& name,
                  api::FaultCall::Kind kind, const char* description) {
  // The ends of the link are not the preferred node, so Context::node stays 0.
  auto ends = std::make_shared<std::vector<NodeId>>();
  CLI::App* subcommand =
      AddCommand(fault, context, name, description, [name, kind, ends](const Invocation& command) {
        return ReportFaultResult(
            command, name,
            ends->size() == 2
                ? client::SendLinkFault(*command.client, kind, ends->front(), ends->back())
                : Status::Usage("a link has two ends; name two nodes, as in 1,3"));
      });
  AddNodes(subcommand, "A", ends.get(), "one end of the link, or both as in 1,3")
      ->expected(1)
      ->allow_extra_args(false)
      ->type_name("")  // B may continue the list, as in `1, 3`.
      ->required();
  subcommand
      ->add_option_function<NodeId>(
          "B", [ends](const NodeId& end) { ends->push_back(end); }, "the other end")
      ->check(CLI::Range(1U, kMaxNodes))
      ->type_name("N");
}

void AddNodeFault(CLI::App* fault, const std::shared_ptr<Context>& context,
                  const FaultCommand& stop) {
  auto fault_args = std::make_shared<std::vector<std::string>>();
  std::string summary = stop.description;
  summary.front() = static_cast<char>(std::toupper(static_cast<unsigned char>(summary.front())));
  CLI::App* subcommand = AddCommand(
      fault, context, stop.name, summary, [&stop, fault_args](const Invocation& command) {
        const Result<api::FaultCall> call = ParseFaultCommand(stop, *fault_args);
        return ReportFaultResult(
            command, stop.name,
            call.ok() ? client::SendAdminCall(*command.client, command.node, call.value())
                      : call.status());
      });
  AddNode(subcommand, "N", &context->node, "the node")->required();
  if (*stop.arguments != '\0') {
    const char* description =
        stop.has_ms ? "milliseconds, or a duration such as 2s" : "one of the words below";
    subcommand->add_option("WHAT", *fault_args, description)
        ->required()
        ->option_text(stop.arguments);
    subcommand->footer(stop.choice_help);
  }
}

void AddFaults(CLI::App* app, const std::shared_ptr<Context>& context) {
  CLI::App* fault = app->add_subcommand(
      "fault", "Inject or repair a fault, if the cluster file says allow_faults = true");
  fault->require_subcommand(1);
  AddLinkFault(fault, context, "failLink", api::FaultCall::Kind::kFailLink,
               "Cut the link between two nodes, in both directions");
  AddLinkFault(fault, context, "fixLink", api::FaultCall::Kind::kFixLink,
               "Restore the link between two nodes");
  auto side = std::make_shared<std::vector<NodeId>>();
  CLI::App* partition = AddCommand(
      fault, context, "partition", "Cut these nodes off from all others",
      [side](const Invocation& command) {
        return ReportFaultResult(command, "partition", client::Partition(*command.client, *side));
      });
  AddNodes(partition, "N", side.get(), "the nodes on one side")->required();
  AddCommand(fault, context, "heal", "End all injected faults; dead nodes stay down",
             [](const Invocation& command) {
               return ReportFaultResult(command, "heal", client::Heal(*command.client));
             });
  CLI::App* process = AddCommand(
      fault, context, "failProcess", "Kill the process of a node", [](const Invocation& command) {
        return ReportFaultResult(command, "failProcess",
                                 client::FailProcess(*command.client, command.node));
      });
  AddNode(process, "N", &context->node, "the node")->required();
  for (const FaultCommand& stop : AllFaultCommands()) {
    AddNodeFault(fault, context, stop);
  }
}

}  // namespace

void AddClientCommands(CLI::App* app, GlobalOptions* global, int* exit_code, Streams streams) {
  auto context = std::make_shared<Context>(Context{global, exit_code, std::move(streams)});
  AddKeyCommands(app, context);
  AddLeaseCommands(app, context);
  AddProofCommands(app, context);
  AddBackupCommands(app, context);
  AddStatusAndChain(app, context);
  AddWait(app, context);
  AddMemberCommands(app, context);
  AddUpgrade(app, context);
  AddRetentionCommands(app, context);
  AddFaults(app, context);
  AddCrashtest(app, context);
  AddBench(app, global, exit_code, context->streams);
  AddTrace(app, global, exit_code, context->streams);
}

int RunVerifyCluster(GlobalOptions global, bool full, Streams streams) {
  const Context context{&global, nullptr, std::move(streams)};
  const Result<std::unique_ptr<client::Client>> client = OpenClient(context, 0);
  return client.ok() ? PrintVerdict({client.value().get(), context.streams, global.json}, full)
                     : ReportError(context.streams, global.json, "verify", client.status());
}

}  // namespace cairn::cli
