#include <memory>
#include <ostream>
#include <utility>

#include "cli/admin/admin_commands.h"
#include "cli/admin/verify_cluster.h"
#include "client/admin.h"

namespace cairn::cli {
namespace {

/// Returns 0 only if there is a leader with a majority, and no nodes are known to disagree.
int RunStatus(const Invocation& command) {
  const client::ClusterReports reports = client::PollAllNodes(*command.client);
  const health::Summary summary = health::Summarize(reports.members);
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

}  // namespace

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

int RunVerifyCluster(GlobalOptions global, bool full, Streams streams) {
  const Context context{&global, nullptr, std::move(streams)};
  const Result<std::unique_ptr<client::Client>> client = OpenClient(context, 0);
  return client.ok() ? PrintVerdict({client.value().get(), context.streams, global.json}, full)
                     : ReportError(context.streams, global.json, "verify", client.status());
}

}  // namespace cairn::cli
