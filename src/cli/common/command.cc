#include "cli/common/command.h"

#include <ostream>
#include <utility>

#include "base/common/return_if_error.h"
#include "base/text/number.h"
#include "cli/terminal/command_line.h"
#include "config/find_cluster_file.h"

namespace cairn::cli {
namespace {

/// After an error that a wrong cluster file can cause, prints the path unless the user chose it.
void PrintClusterFileHint(const Context& context, const client::Client& client) {
  const int code = *context.exit_code;
  const bool may_be_wrong_file =
      code == ExitCode(Code::kUsage) || code >= ExitCode(Code::kUnavailable);
  if (may_be_wrong_file && !context.global->json &&
      !config::IsClusterFileExplicit(context.global->config)) {
    *context.streams.err << "the cluster file was " << client.cluster().path << "\n";
  }
}

/// Runs a command with the console's client. The named node is asked first only this time.
int RunInConsole(const Context& context, const std::string& name,
                 const std::function<int(const Invocation&)>& run) {
  const GlobalOptions& global = *context.global;
  const NodeId node = context.node;
  const Invocation command{context.streams.console_client, context.streams, global.json, node};
  if (!global.config.empty() || !global.key.empty() || global.timeout) {
    return Reject(command, name,
                  Status::Usage("pass --config, --key and --timeout when you start the console"));
  }
  if (const Status found = node == 0 ? Status::Ok() : command.client->FindNode(node); !found.ok()) {
    return Reject(command, name, found);
  }
  const NodeId preferred = command.client->preferred();
  command.client->Prefer(node == 0 ? preferred : node);
  const int code = run(command);
  command.client->Prefer(preferred);
  return code;
}

}  // namespace

Result<std::unique_ptr<client::Client>> OpenClient(const Context& context, NodeId node) {
  Result<config::Cluster> loaded = LoadClientCluster(*context.global);
  CAIRN_RETURN_IF_ERROR(loaded.status());
  config::Cluster cluster = std::move(loaded).value();
  client::Options options;
  const Result<Micros> timeout = ResolveTimeout(*context.global);
  CAIRN_RETURN_IF_ERROR(timeout.status());
  options.timeout = timeout.value();
  client::Environment environment = context.streams.environment(cluster);
  auto client =
      std::make_unique<client::Client>(std::move(cluster), options, std::move(environment));
  if (node != 0) {
    CAIRN_RETURN_IF_ERROR(client->FindNode(node));
    client->Prefer(node);
  }
  return client;
}

Micros WaitTimeout(const GlobalOptions& global, const client::Client& client) {
  return global.timeout || std::getenv("CAIRN_TIMEOUT") != nullptr ? client.timeout()
                                                                   : 30 * kSecond;
}

CLI::App* AddCommand(CLI::App* app, const std::shared_ptr<Context>& context,
                     const std::string& name, const std::string& description,
                     const std::function<int(const Invocation&)>& run) {
  CLI::App* command = app->add_subcommand(name, description);
  AddGlobalOptions(command, context->global);
  command->callback([command, context, name, run] {
    if (!command->get_subcommands().empty()) {
      return;  // A subcommand runs instead.
    }
    if (context->streams.console_client != nullptr) {
      *context->exit_code = RunInConsole(*context, name, run);
      return;
    }
    const Result<std::unique_ptr<client::Client>> client = OpenClient(*context, context->node);
    if (!client.ok()) {
      *context->exit_code =
          ReportError(context->streams, context->global->json, name, client.status());
      return;
    }
    *context->exit_code =
        run({client.value().get(), context->streams, context->global->json, context->node});
    if (name != "lock") {  // Its exit code is that of the user's command.
      PrintClusterFileHint(*context, *client.value());
    }
  });
  return command;
}

CLI::Option* AddNode(CLI::App* command, const char* name, NodeId* node, const char* description) {
  return command->add_option(name, *node, description)
      ->check(CLI::Range(1U, kMaxNodes))
      ->type_name("N");
}

CLI::Option* AddNodes(CLI::App* command, const char* name, std::vector<NodeId>* nodes,
                      const char* description, bool takes_all) {
  const auto check = [takes_all](const std::string& word) {
    return takes_all && word == "all" ? "" : terminal::ParseNodeIds({word}).status().message();
  };
  const auto store = [nodes](const std::vector<std::string>& args) {
    *nodes = std::ranges::count(args, "all") > 0 ? std::vector<NodeId>()
                                                 : terminal::ParseNodeIds(args).value();
  };
  return command->add_option_function<std::vector<std::string>>(name, store, description)
      ->check(CLI::Validator(check, ""))
      ->type_name("NODES");
}

CLI::Validator LeaseSeconds() {
  const auto check = [](const std::string& word) {
    return text::ParseNumber(word, api::kMaxLeaseSeconds).value_or(0) < api::kMinLeaseSeconds
               ? "a lease lasts whole seconds, from 1s to 365d"
               : "";
  };
  return {check, ""};
}

CLI::Option* AddRevisionOption(CLI::App* command, std::optional<Revision>* revision,
                               const char* name, const char* description) {
  return command
      ->add_option_function<Revision>(
          name, [revision](const Revision& typed) { *revision = typed; }, description)
      ->type_name("REVISION");
}

CLI::Option* AddBytes(CLI::App* command, const char* name, std::string* bytes,
                      const char* description) {
  const auto store = [bytes](const CLI::results_t& typed) {
    *bytes = typed.at(0);
    return true;
  };
  return command->add_option(name, store, description)->required()->type_name("");
}

void AddRange(CLI::App* command, KeyRangeArgs* args) {
  CLI::Option* prefix = command->add_flag("--prefix", args->prefix, "all keys that begin with KEY");
  CLI::Option* end =
      command->add_option("--to", args->end, "all keys from KEY up to, but not including, END");
  CLI::Option* from = command->add_flag("--from-key", args->from_key, "all keys from KEY on");
  end->type_name("END")->excludes(prefix)->excludes(from);
  prefix->excludes(from);
}

}  // namespace cairn::cli
