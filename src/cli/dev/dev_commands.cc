#include "cli/dev/dev_commands.h"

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
#include "cli/dev/dev.h"
#include "cli/dev/dev_orders.h"
#include "cli/render/render.h"
#include "cli/server/log.h"
#include "cli/verb.h"
#include "config/find_cluster_file.h"
#include "config/running_dev.h"
#include "storage/files/files.h"

namespace cairn::cli {
namespace {

struct DevOrderVerb {
  const char* name;
  const char* what;
  const char* nodes;  // Null if the subcommand takes no nodes.
  bool needs_nodes;
};
constexpr std::array kDevOrderVerbs = {
    DevOrderVerb{"kill", "Kill nodes of a running `cairn dev`, as kill -9 does", "the nodes", true},
    DevOrderVerb{"start", "Start nodes of a running `cairn dev` again", "the nodes", true},
    DevOrderVerb{"stop", "Stop nodes cleanly, or stop `cairn dev` with all of its nodes",
                 "the nodes (default: all, and `cairn dev` itself)", false},
    DevOrderVerb{"restart", "Stop nodes cleanly, and start them again", "the nodes (default: all)",
                 false},
    DevOrderVerb{kDevStatus, "Show which nodes run, and the address of the page", nullptr, false},
    DevOrderVerb{"logs", "Print the log of the nodes", "the nodes (default: all)", false},
    DevOrderVerb{"damage", "Kill a node, flip a bit in its ledger, and start it again", "the nodes",
                 true},
    DevOrderVerb{"add", "Start a new node, and wait until it votes",
                 "its id (default: the lowest free one)", false},
    DevOrderVerb{"remove", "Remove a node from the cluster, and stop it", "the nodes", true},
};

struct DevOrderWords {
  std::vector<NodeId> nodes;
  std::string config;
  bool json = false;
};

Result<std::string> FindDevFolder(const DevOrderWords& words, const std::string& directory) {
  const Result<std::string> file =
      directory.empty() ? config::FindClusterFileToAsk(words.config) : directory + "/cluster.toml";
  if (file.ok()) {
    return std::filesystem::path(file.value()).parent_path().string();
  }
  const bool is_none =
      !config::IsClusterFileNamed(words.config) && config::RunningDevs(".").empty();
  return is_none
             ? Status::Unavailable("no `cairn dev` is running; `cairn dev --background` starts one")
             : file.status();
}

/// Returns the path of the log. If the user names no folder and no `cairn dev` is running, prefers
/// cairn-dev/dev.log to the log beside the default cluster file, such as the repository's demo.
Result<std::string> FindDevLog(const DevOrderWords& words, const std::string& directory) {
  const Result<std::string> folder = FindDevFolder(words, directory);
  if (!directory.empty() || config::IsClusterFileNamed(words.config) ||
      (folder.status().code() != Code::kUnavailable && !config::RunningDevs(".").empty())) {
    return folder.ok() ? Result<std::string>(folder.value() + kDevLog) : folder.status();
  }
  std::error_code error;
  for (const std::string& candidate :
       {std::string(config::kDevFolder), folder.ok() ? folder.value() : ""}) {
    if (!candidate.empty() && std::filesystem::exists(candidate + kDevLog, error)) {
      return candidate + kDevLog;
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

int PrintDevLog(const DevOrderWords& words, const std::string& directory, const Streams& streams) {
  const Result<std::string> path = FindDevLog(words, directory);
  if (!path.ok()) {
    return Refuse(streams, words.json, "dev logs", path.status());
  }
  std::ifstream log(path.value());
  if (!log) {
    return Refuse(
        streams, words.json, "dev logs",
        Status::NotFound("can't read " + path.value() + ": " + storage::ErrnoText(errno)));
  }
  std::set<NodeId> without_lines(words.nodes.begin(), words.nodes.end());
  for (std::string line; std::getline(log, line);) {
    const NodeId node = NodeOfLogLine(line);
    without_lines.erase(node);
    if (words.nodes.empty() || std::ranges::count(words.nodes, node) > 0) {
      const text::Json id = node == 0 ? text::Json() : text::Json(node);
      *streams.out << (words.json ? text::Dump({{"node", id}, {"line", line}}) : line) << "\n";
    }
  }
  const Status known = CheckLoggedNodes(without_lines, path.value());
  return known.ok() ? Written(streams, Code::kOk) : Refuse(streams, words.json, "dev logs", known);
}

Result<std::string> OrderDevNodes(const std::string& verb, const DevOrderWords& words,
                                  const std::string& directory) {
  const Result<std::string> folder = FindDevFolder(words, directory);
  CAIRN_RETURN_IF_ERROR(folder.status());
  return OrderEachNode(verb, words.nodes, [&folder](const std::string& order) {
    return SendDevOrder(folder.value(), order);
  });
}

int FinishDevOrder(const std::string& name, bool json, const Result<std::string>& done,
                   const Streams& streams) {
  if (!done.ok()) {
    return Refuse(streams, json, name, done.status());
  }
  if (name == std::string("dev ") + kDevStatus) {
    *streams.out << (json ? done.value() + "\n" : DevStatusText(text::Json::parse(done.value())));
  } else if (json) {
    text::Json answer = OperationJson({name, {}, {}}, {}, false);
    answer["message"] = done.value();
    *streams.out << text::Dump(answer) << "\n";
  } else {
    *streams.err << done.value() << (done->empty() ? "" : "\n");
  }
  return Written(streams, Code::kOk);
}

void AddDevOrders(CLI::App* dev, const std::shared_ptr<DevCommand>& command, int* exit_code,
                  const Streams& streams) {
  const auto words = std::make_shared<DevOrderWords>();
  for (const DevOrderVerb& order : kDevOrderVerbs) {
    CLI::App* verb = dev->add_subcommand(order.name, order.what);
    if (order.nodes != nullptr) {
      AddNodes(verb, "N", &words->nodes, order.nodes)->required(order.needs_nodes);
    }
    verb->add_option(
            "--config", words->config,
            "the cluster file of that `cairn dev` (default: the one that other commands use)")
        ->type_name("FILE");
    verb->add_flag("--json", words->json, "print JSON");
    verb->callback([=, name = std::string(order.name)] {
      const std::string directory = dev->count("DIR") > 0 ? command->directory : "";
      *exit_code = name == "logs" ? PrintDevLog(*words, directory, streams)
                                  : FinishDevOrder("dev " + name, words->json,
                                                   OrderDevNodes(name, *words, directory), streams);
    });
  }
}

}  // namespace

void AddDev(CLI::App* app, int* exit_code, const Streams& streams) {
  const auto command = std::make_shared<DevCommand>();
  CLI::App* dev = app->add_subcommand(
      "dev", "Run a whole cluster on this machine, with a page to watch and break it");
  dev->require_subcommand(0, 1);
  dev->add_option("DIR", command->directory,
                  "the folder of the cluster file and the data (default: cairn-dev)");
  dev->add_option("--nodes", command->nodes, "the number of nodes of a new cluster (default: 5)")
      ->check(CLI::Range(1U, kMaxNodes))
      ->type_name("N");
  dev->add_option("--port", command->port, "the port of the page (default: 8000, or a free one)")
      ->type_name("PORT");
  dev->add_option("--listen", command->listen,
                  "where the page, HTTP and etcd's API listen; 0.0.0.0 is for a container, and "
                  "exposes them even without keys (default: 127.0.0.1)")
      ->check(CLI::IsMember({"127.0.0.1", "0.0.0.0"}));
  dev->add_flag(
      "--free-ports", command->free_ports,
      "give a new cluster and the page free ports, even if the default ones are not in use");
  dev->add_flag("--verbose", command->verbose, "show the whole log of the nodes at a terminal");
  CLI::Option* background =
      dev->add_flag("--background", command->background,
                    "return once the cluster serves, and leave it running; implies --free-ports");
  const auto seconds = std::make_shared<std::optional<double>>();
  dev->add_option("--timeout", *seconds,
                  "how long --background waits for the cluster (default: 60 seconds)")
      ->type_name("TIME")
      ->needs(background);
  dev->add_option("--owner", command->owner,
                  "with --background: stop the cluster when this process ends, even by kill -9")
      ->check(CLI::Range(1, std::numeric_limits<int>::max()))
      ->type_name("PID")
      ->needs(background);
  dev->add_flag("--json", command->json, "with --background: print the addresses as JSON")
      ->needs(background);
  AddDevOrders(dev, command, exit_code, streams);
  dev->callback([=] {
    if (!dev->get_subcommands().empty()) {
      return;  // The subcommand's callback does the work.
    }
    GlobalOptions given;
    given.timeout = seconds->value_or(static_cast<double>(command->timeout) / kSecond);
    const Result<Micros> timeout = TimeoutOf(given);
    command->timeout = timeout.ok() ? timeout.value() : 0;
    *exit_code = timeout.ok() ? RunDev(*command, streams)
                              : Refuse(streams, command->json, "dev", timeout.status());
  });
}

}  // namespace cairn::cli
