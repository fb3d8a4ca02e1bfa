#include "cli/commands.h"

#include <cctype>
#include <iostream>
#include <memory>
#include <utility>

#include "cli/admin/bench.h"
#include "cli/admin/member.h"
#include "cli/admin/retention.h"
#include "cli/admin/trace.h"
#include "cli/admin/upgrade.h"
#include "cli/admin/verify_cluster.h"
#include "cli/admin/wait.h"
#include "cli/backup/backup_commands.h"
#include "cli/crashtest/crashtest.h"
#include "cli/data/key_commands.h"
#include "cli/locks/lease_verbs.h"
#include "cli/proofs/proof_commands.h"
#include "cli/render/stop_words.h"
#include "cli/verb.h"
#include "client/admin.h"
#include "client/cluster_faults.h"

namespace cairn::cli {
namespace {

/// Returns 0 only if there is a leader with a majority, and no nodes are known to disagree.
int RunStatus(const Invocation& verb) {
  const client::Survey survey = client::SurveyNodes(*verb.client);
  const Summary summary = Summarize(survey.members);
  if (verb.json && verb.streams.console != nullptr) {
    Finish(verb, {"status", {}, {}}, client::ResultOf(summary.problem), "");
  }
  if (verb.json) {
    *verb.streams.out << text::Dump(StatusJson(survey.members, summary, survey.others)) << "\n";
    for (const std::string& warning : summary.warnings) {
      *verb.streams.err << "!!! " << warning << "\n";
    }
  } else {
    *verb.streams.out << StatusText(survey.members, summary, survey.others);
  }
  return Written(verb.streams, summary.problem.code());
}

int RunChain(const Invocation& verb, NodeId node, std::optional<Slot> from,
             std::optional<Slot> to) {
  const Status status =
      client::ReadChain(*verb.client, node, from, to, [&verb](const Block& block, Slot decided) {
        if (verb.json) {
          *verb.streams.out << text::Dump(BlockJson(block, verb.client->cluster())) << "\n";
        } else {
          *verb.streams.out << BlockText(block, verb.client->cluster())
                            << (block.slot() > decided
                                    ? "  (this node does not yet know it as decided)\n"
                                    : "");
        }
      });
  if (!status.ok()) {
    Reject(verb, "chain", status);
  }
  return Written(verb.streams, status.code());
}

/// Returns 6 if nodes differ or a block does not verify, 4 if there is no majority.
int PrintVerdict(const Invocation& verb, bool full) {
  const ClusterVerdict verdict = VerifyCluster(verb.client, full);
  *verb.streams.out << (verb.json ? text::Dump(VerdictJson(verdict)) + "\n" : VerdictText(verdict));
  if (!verdict.status.ok()) {
    *verb.streams.err << "cairn verify: " << verdict.status.message() << "\n";
  }
  return Written(verb.streams, verdict.status.code());
}

int FinishFault(const Invocation& verb, const std::string& name, const Result<std::string>& done) {
  if (verb.json) {
    text::Json json = OperationJson({name, {}, {}}, client::ResultOf(done.status()), false);
    if (done.ok()) {
      json["message"] = done.value();
    }
    *verb.streams.out << text::Dump(json) << "\n";
  } else if (done.ok()) {
    *verb.streams.err << done.value() << "\n";
  } else {
    *verb.streams.err << "cairn fault: " << done.status().message() << "\n";
  }
  return Written(verb.streams, done.status().code());
}

void AddViews(CLI::App* app, const std::shared_ptr<Context>& context) {
  AddVerb(app, context, "status",
          "Show the nodes; exit code 4 without a majority, 6 if they disagree",
          std::make_shared<Words>(),
          [](const Invocation& verb, const Words&) { return RunStatus(verb); });

  auto range = std::make_shared<Words>();
  CLI::App* chain = AddVerb(app, context, "chain", "Print the blocks that a node has", range,
                            [](const Invocation& verb, const Words& given) {
                              return RunChain(verb, given.node, given.first, given.to);
                            });
  AddNode(chain, "--node", &range->node, "the node to read from (default: any that answers)");
  chain
      ->add_option_function<Slot>(
          "--from", [range](const Slot& slot) { range->first = slot; },
          "the first slot (default: the oldest)")
      ->type_name("SLOT");
  chain
      ->add_option_function<Slot>(
          "--to", [range](const Slot& slot) { range->to = slot; },
          "the last slot (default: the newest)")
      ->type_name("SLOT");
}

void AddLinkFault(CLI::App* fault, const std::shared_ptr<Context>& context, const std::string& name,
                  api::FaultCall::Kind kind, const char* what) {
  // The ends of the link are not the preferred node, so CommandArgs::node stays 0.
  auto ends = std::make_shared<std::vector<NodeId>>();
  CLI::App* command = AddVerb(
      fault, context, name, what, std::make_shared<Words>(),
      [name, kind, ends](const Invocation& verb, const Words&) {
        return FinishFault(verb, name,
                           ends->size() == 2
                               ? client::FaultLink(*verb.client, kind, ends->front(), ends->back())
                               : Status::Usage("a link has two ends; name two nodes, as in 1,3"));
      });
  AddNodes(command, "A", ends.get(), "one end of the link, or both as in 1,3")
      ->expected(1)
      ->allow_extra_args(false)
      ->required();
  command
      ->add_option_function<NodeId>(
          "B", [ends](const NodeId& end) { ends->push_back(end); }, "the other end")
      ->check(CLI::Range(1U, kMaxNodes))
      ->type_name("N");
}

void AddStop(CLI::App* fault, const std::shared_ptr<Context>& context, const StopVerb& stop) {
  auto words = std::make_shared<Words>();
  auto arguments = std::make_shared<std::vector<std::string>>();
  std::string summary = stop.what;
  summary.front() = static_cast<char>(std::toupper(static_cast<unsigned char>(summary.front())));
  CLI::App* command = AddVerb(
      fault, context, stop.name, summary, words,
      [&stop, arguments](const Invocation& verb, const Words& given) {
        const Result<api::FaultCall> call = ParseStop(stop, *arguments);
        return FinishFault(
            verb, stop.name,
            call.ok() ? client::Command(*verb.client, given.node, call.value()) : call.status());
      });
  AddNode(command, "N", &words->node, "the node")->required();
  if (*stop.arguments != '\0') {
    const char* what =
        stop.has_ms ? "milliseconds, or a duration such as 2s" : "one of the words below";
    command->add_option("WHAT", *arguments, what)->required()->option_text(stop.arguments);
    command->footer(stop.word_help);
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
  CLI::App* partition =
      AddVerb(fault, context, "partition", "Cut these nodes off from all others",
              std::make_shared<Words>(), [side](const Invocation& verb, const Words&) {
                return FinishFault(verb, "partition", client::Partition(*verb.client, *side));
              });
  AddNodes(partition, "N", side.get(), "the nodes on one side")->required();
  AddVerb(fault, context, "heal", "End all injected faults; dead nodes stay down",
          std::make_shared<Words>(), [](const Invocation& verb, const Words&) {
            return FinishFault(verb, "heal", client::Heal(*verb.client));
          });
  auto words = std::make_shared<Words>();
  CLI::App* process = AddVerb(fault, context, "failProcess", "Kill the process of a node", words,
                              [](const Invocation& verb, const Words& given) {
                                return FinishFault(verb, "failProcess",
                                                   client::FailProcess(*verb.client, given.node));
                              });
  AddNode(process, "N", &words->node, "the node")->required();
  for (const StopVerb& stop : StopVerbs()) {
    AddStop(fault, context, stop);
  }
}

}  // namespace

void AddClientCommands(CLI::App* app, GlobalOptions* global, int* exit_code, Streams streams) {
  auto context = std::make_shared<Context>(Context{global, exit_code, std::move(streams)});
  AddKeyCommands(app, context);
  AddLeaseCommands(app, context);
  AddProofCommands(app, context);
  AddBackupCommands(app, context);
  AddViews(app, context);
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
                     : Refuse(context.streams, global.json, "verify", client.status());
}

}  // namespace cairn::cli
