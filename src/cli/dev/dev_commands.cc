#include "cli/dev/dev_commands.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <limits>
#include <memory>
#include <ostream>
#include <set>
#include <string>
#include <system_error>
#include <vector>

#include "base/common/return_if_error.h"
#include "cli/common/command.h"
#include "cli/dev/dev.h"
#include "cli/render/render.h"
#include "cli/server/log.h"
#include "config/find_cluster_file.h"
#include "config/running_dev.h"
#include "dev/dev_control.h"
#include "storage/files/files.h"

namespace cairn::cli {
namespace {

struct DevSubcommand {
  const char* name;
  const char* description;
  const char* nodes_help;  // Null if the subcommand takes no nodes.
  bool needs_nodes;
};
constexpr std::array kDevSubcommands = {
    DevSubcommand{"kill", "Kill nodes of a running `cairn dev`, as kill -9 does", "the nodes",
                  true},
    DevSubcommand{dev::kDevPowerOffRequest, "Kill nodes, and discard what they have not synced",
                  "the nodes, or `all`", true},
    DevSubcommand{"start", "Start nodes of a running `cairn dev` again",
                  "the nodes (default: all that are stopped)", false},
    DevSubcommand{"stop", "Stop nodes cleanly, or stop `cairn dev` with all of its nodes",
                  "the nodes (default: all, and `cairn dev` itself)", false},
    DevSubcommand{"restart", "Stop nodes cleanly, and start them again", "the nodes (default: all)",
                  false},
    DevSubcommand{dev::kDevStatusRequest, "Show which nodes run, and the address of the page",
                  nullptr, false},
    DevSubcommand{"logs", "Print the log of the nodes", "the nodes (default: all)", false},
    DevSubcommand{"damage", "Kill a node, flip a bit in its ledger, and start it again",
                  "the nodes", true},
    DevSubcommand{"add", "Start a new node, and wait until it votes",
                  "its id (default: the lowest free one)", false},
    DevSubcommand{"remove", "Remove a node from the cluster, and stop it", "the nodes", true},
};

struct DevSubcommandArgs {
  std::vector<NodeId> nodes;
  std::string config;
  bool json = false;
};

Result<std::string> FindDevFolder(const DevSubcommandArgs& args, const std::string& directory) {
  const Result<std::string> file = directory.empty() ? config::FindClusterFileForClient(args.config)
                                                     : directory + "/cluster.toml";
  if (file.ok()) {
    return std::filesystem::path(file.value()).parent_path().string();
  }
  const bool is_none =
      !config::IsClusterFileExplicit(args.config) && config::FindRunningDevs(".").empty();
  return is_none
             ? Status::Unavailable("no `cairn dev` is running; `cairn dev --background` starts one")
             : file.status();
}

/// Returns the path of the log. If the user names no folder and no `cairn dev` is running, prefers
/// cairn-dev/dev.log to the log beside the default cluster file, such as the repository's demo.
Result<std::string> FindDevLog(const DevSubcommandArgs& args, const std::string& directory) {
  const Result<std::string> folder = FindDevFolder(args, directory);
  if (!directory.empty() || config::IsClusterFileExplicit(args.config) ||
      (folder.status().code() != Code::kUnavailable && !config::FindRunningDevs(".").empty())) {
    return folder.ok() ? Result<std::string>(folder.value() + dev::kDevLog) : folder.status();
  }
  std::error_code error;
  for (const std::string& candidate :
       {std::string(config::kDevFolder), folder.ok() ? folder.value() : ""}) {
    if (!candidate.empty() && std::filesystem::exists(candidate + dev::kDevLog, error)) {
      return candidate + dev::kDevLog;
    }
  }
  return Status::Unavailable("no `cairn dev` is running, and there is no log in " +
                             std::string(config::kDevFolder) +
                             "; `cairn dev DIR logs` names another folder");
}

/// Returns kUsage if a node without log lines is also missing from the cluster file beside the log.
Status CheckLoggedNodes(const std::set<NodeId>& without_lines, const std::filesystem::path& log) {
  const Result<config::Cluster> file = config::LoadCluster(log.parent_path() / "cluster.toml");
  for (const NodeId node : without_lines) {
    if (file.ok() && file->Find(node) == nullptr) {
      return Status::Usage("there is no node " + std::to_string(node) + " in " + file->path);
    }
  }
  return Status::Ok();
}

int PrintDevLog(const DevSubcommandArgs& args, const std::string& directory,
                const Streams& streams) {
  const Result<std::string> path = FindDevLog(args, directory);
  if (!path.ok()) {
    return ReportError(streams, args.json, "dev logs", path.status());
  }
  std::ifstream log(path.value());
  if (!log) {
    return ReportError(
        streams, args.json, "dev logs",
        Status::NotFound("can't read " + path.value() + ": " + storage::ErrnoText(errno)));
  }
  std::set<NodeId> without_lines(args.nodes.begin(), args.nodes.end());
  for (std::string line; std::getline(log, line);) {
    const NodeId node = NodeOfLogLine(line);
    without_lines.erase(node);
    if (args.nodes.empty() || std::ranges::count(args.nodes, node) > 0) {
      const text::Json id = node == 0 ? text::Json() : text::Json(node);
      *streams.out << (args.json ? text::Dump({{"node", id}, {"line", line}}) : line) << "\n";
    }
  }
  const Status known = CheckLoggedNodes(without_lines, path.value());
  return known.ok() ? FinishOutput(streams, Code::kOk)
                    : ReportError(streams, args.json, "dev logs", known);
}

Result<std::string> SendDevRequests(const std::string& command, const DevSubcommandArgs& args,
                                    const std::string& directory) {
  const Result<std::string> folder = FindDevFolder(args, directory);
  CAIRN_RETURN_IF_ERROR(folder.status());
  if (command == dev::kDevPowerOffRequest) {
    const std::string list = fmt::to_string(fmt::join(args.nodes, ","));
    return dev::SendDevRequest(folder.value(),
                               command + " " + (list.empty() ? dev::kAllDevNodes : list));
  }
  return dev::RunForEachNode(command, args.nodes, [&folder](const std::string& request) {
    return dev::SendDevRequest(folder.value(), request);
  });
}

int PrintDevReply(const std::string& name, bool json, const Result<std::string>& result,
                  const Streams& streams) {
  if (!result.ok()) {
    return ReportError(streams, json, name, result.status());
  }
  if (name == std::string("dev ") + dev::kDevStatusRequest) {
    *streams.out << (json ? result.value() + "\n"
                          : dev::DevStatusText(text::Json::parse(result.value())));
  } else if (json) {
    text::Json reply = OperationJson({name, {}, {}}, {}, false);
    reply["message"] = result.value();
    *streams.out << text::Dump(reply) << "\n";
  } else {
    *streams.err << result.value() << (result->empty() ? "" : "\n");
  }
  return FinishOutput(streams, Code::kOk);
}

void AddDevSubcommands(CLI::App* dev, const std::shared_ptr<dev::DevOptions>& options,
                       int* exit_code, const Streams& streams) {
  const auto args = std::make_shared<DevSubcommandArgs>();
  for (const DevSubcommand& spec : kDevSubcommands) {
    CLI::App* subcommand = dev->add_subcommand(spec.name, spec.description);
    if (spec.nodes_help != nullptr) {
      const bool takes_all =
          spec.name == std::string(dev::kDevPowerOffRequest) || spec.name == std::string("start");
      AddNodes(subcommand, "N", &args->nodes, spec.nodes_help, takes_all)
          ->required(spec.needs_nodes);
    }
    subcommand
        ->add_option(
            "--config", args->config,
            "the cluster file of that `cairn dev` (default: the one that other commands use)")
        ->type_name("FILE");
    subcommand->add_flag("--json", args->json, "print JSON");
    subcommand->callback([=, name = std::string(spec.name)] {
      const std::string directory = dev->count("DIR") > 0 ? options->directory : "";
      *exit_code = name == "logs" ? PrintDevLog(*args, directory, streams)
                                  : PrintDevReply("dev " + name, args->json,
                                                  SendDevRequests(name, *args, directory), streams);
    });
  }
}

}  // namespace

void AddDev(CLI::App* app, int* exit_code, const Streams& streams) {
  const auto options = std::make_shared<dev::DevOptions>();
  CLI::App* dev = app->add_subcommand(
      "dev", "Run a whole cluster on this machine, with a page to watch and break it");
  dev->require_subcommand(0, 1);
  dev->add_option("DIR", options->directory,
                  "the folder of the cluster file and the data (default: cairn-dev)");
  dev->add_option("--nodes", options->nodes, "the number of nodes of a new cluster (default: 5)")
      ->check(CLI::Range(1U, kMaxNodes))
      ->type_name("N");
  dev->add_option("--port", options->port, "the port of the page (default: 8000, or a free one)")
      ->type_name("PORT");
  dev->add_option("--listen", options->listen,
                  "where the page, HTTP and etcd's API listen; 0.0.0.0 is for a container, and "
                  "exposes them even without keys (default: 127.0.0.1)")
      ->check(CLI::IsMember({"127.0.0.1", "0.0.0.0"}));
  dev->add_flag(
      "--free-ports", options->free_ports,
      "give a new cluster and the page free ports, even if the default ones are not in use");
  dev->add_flag("--insecure", options->insecure,
                "let every user of this machine read and write, by insecure = true in the cluster "
                "file; for systems that can't identify local users");
  dev->add_flag("--verbose", options->verbose, "show the whole log of the nodes at a terminal");
  CLI::Option* background =
      dev->add_flag("--background", options->background,
                    "return once the cluster serves, and leave it running; implies --free-ports");
  const auto seconds = std::make_shared<std::optional<double>>();
  dev->add_option("--timeout", *seconds,
                  "how long --background waits for the cluster (default: 60 seconds)")
      ->type_name("TIME")
      ->needs(background);
  dev->add_option("--owner", options->owner,
                  "with --background: stop the cluster when this process ends, even by kill -9")
      ->check(CLI::Range(1, std::numeric_limits<int>::max()))
      ->type_name("PID")
      ->needs(background);
  dev->add_flag("--json", options->json, "with --background: print the addresses as JSON")
      ->needs(background);
  AddDevSubcommands(dev, options, exit_code, streams);
  dev->callback([=] {
    if (!dev->get_subcommands().empty()) {
      return;  // The subcommand's callback does the work.
    }
    GlobalOptions global;
    global.timeout = seconds->value_or(static_cast<double>(options->timeout) / kSecond);
    const Result<Micros> timeout = ResolveTimeout(global);
    options->timeout = timeout.ok() ? timeout.value() : 0;
    *exit_code = timeout.ok() ? RunDev(*options, streams)
                              : ReportError(streams, options->json, "dev", timeout.status());
  });
}

}  // namespace cairn::cli
