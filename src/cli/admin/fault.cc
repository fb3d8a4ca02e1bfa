#include <cctype>
#include <memory>
#include <ostream>

#include "cli/admin/admin_commands.h"
#include "cli/render/fault_syntax.h"
#include "client/admin.h"
#include "client/cluster_faults.h"

namespace cairn::cli {
namespace {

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

}  // namespace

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

}  // namespace cairn::cli
