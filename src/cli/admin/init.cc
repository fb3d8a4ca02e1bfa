#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <memory>
#include <ostream>
#include <system_error>
#include <utility>
#include <vector>

#include "base/common/return_if_error.h"
#include "base/system/file.h"
#include "base/text/json.h"
#include "base/text/text.h"
#include "cli/admin/admin_commands.h"
#include "client/link/cluster_pin.h"
#include "config/find_cluster_file.h"
#include "config/host.h"
#include "config/members_file.h"
#include "dev/dev_file.h"
#include "offline/new_cluster_text.h"
#include "offline/output_file.h"
#include "storage/files/files.h"

namespace cairn::cli {
namespace {

constexpr std::size_t kMaxClusterNameBytes = 64;

struct InitArgs {
  std::string directory = ".";
  NodeId nodes = 3;
  std::vector<std::string> hosts;
  std::string name = "cairn";
  bool keys = false;
  bool allow_faults = false;
  bool json = false;
  bool directory_follows_hosts = false;
};

/// The files to write.
struct InitPlan {
  std::string folder;
  config::Cluster cluster;
  bool is_local = true;
  std::map<std::string, keys::KeyFile> key_files;  ///< Keyed by path.

  [[nodiscard]] std::string KeyPath(const std::string& name) const {
    return folder + "/keys/" + name + ".key";
  }
};

Status ValidateInitArgs(const InitArgs& args) {
  if (args.directory.find_first_not_of("0123456789") == std::string::npos) {
    return Status::Usage("write --nodes " + args.directory + " for so many nodes, or ./" +
                         args.directory + " for a folder of that name");
  }
  if (args.directory_follows_hosts && args.hosts.size() == 1 &&
      config::IsValidHost(args.directory) && !args.directory.starts_with('.')) {
    return Status::Usage("write --hosts " + args.hosts.front() + "," + args.directory +
                         " for two hosts, or ./" + args.directory + " for a folder of that name");
  }
  if (args.name.size() > kMaxClusterNameBytes || !text::IsUtf8(args.name)) {
    return Status::Usage("--name takes 1 to " + std::to_string(kMaxClusterNameBytes) +
                         " bytes of UTF-8");
  }
  if (args.hosts.size() > kMaxNodes) {
    return Status::Usage("--hosts names " + std::to_string(args.hosts.size()) +
                         " nodes, but a cluster has at most " + std::to_string(kMaxNodes));
  }
  for (const std::string& host : args.hosts) {
    if (!config::IsValidHost(host) || host.starts_with('-') ||
        !config::SuggestBareHost(host).empty()) {
      return Status::Usage(text::Quote(host) +
                           " is not a host; write the name or IP address by which the other nodes "
                           "reach it, without brackets or port");
    }
    if (config::IsLoopback(host) && !std::ranges::all_of(args.hosts, config::IsLoopback)) {
      return Status::Usage("the other hosts can't reach " + host +
                           "; write the name or IP address of this machine in their network");
    }
  }
  return Status::Ok();
}

InitPlan PlanInit(const InitArgs& args) {
  InitPlan plan;
  plan.folder = storage::AbsolutePath(args.directory);
  plan.is_local = std::ranges::all_of(args.hosts, config::IsLoopback);
  config::Cluster& cluster = plan.cluster;
  cluster.path = (std::filesystem::path(plan.folder) / "cluster.toml").string();
  cluster.name = args.name;
  cluster.allow_faults = args.allow_faults;
  std::map<std::string, NodeId> nodes_per_host;
  for (NodeId id = 1; id <= (args.hosts.empty() ? args.nodes : args.hosts.size()); ++id) {
    // The first node on each machine gets the ports of node 1.
    config::NodeAddress node = dev::DefaultNodeAddress(
        plan.is_local ? id : ++nodes_per_host[text::Lower(args.hosts[id - 1])]);
    node.id = id;
    node.host = args.hosts.empty() ? node.host : args.hosts[id - 1];
    cluster.nodes.push_back(std::move(node));
  }
  if (plan.is_local && !args.keys) {
    return plan;
  }
  for (config::NodeAddress& node : cluster.nodes) {
    const keys::KeyFile key = keys::NewKeyFile("node" + std::to_string(node.id));
    node.key = key.link.public_key;
    plan.key_files.emplace(plan.KeyPath(key.name), key);
  }
  const keys::KeyFile key = keys::NewKeyFile("admin");
  config::Client admin;
  admin.key = key.link.public_key;
  admin.caller.name = key.name;
  admin.caller.role = api::Role::kAdmin;
  // The operator has not chosen this name, and a team's authority may have issued it to anybody.
  admin.caller.certificates.emplace();
  cluster.clients.push_back(std::move(admin));
  plan.key_files.emplace(plan.KeyPath("client"), key);
  return plan;
}

/// Returns kUsage if a planned file or a node's data directory already exists.
Status CheckInitOverwritesNothing(const InitPlan& plan) {
  std::vector<std::string> paths = {plan.cluster.path};
  for (const auto& [path, key] : plan.key_files) {
    paths.push_back(path);
  }
  for (const config::NodeAddress& node : plan.cluster.nodes) {
    paths.push_back(config::DefaultDataDirectory(plan.cluster, node.id));
  }
  for (const std::string& path : paths) {
    std::error_code error;
    if (std::filesystem::exists(std::filesystem::symlink_status(path, error))) {
      return Status::Usage(path +
                           " exists, so nothing was written; name a new folder, as in `cairn init "
                           "my-cluster`");
    }
  }
  return Status::Ok();
}

/// Creates the directory if it is missing, with exactly `mode` regardless of the umask.
Status MakeInitFolder(const std::string& path, mode_t mode, std::vector<std::string>* created) {
  std::error_code error;
  if (std::filesystem::create_directories(path, error)) {
    created->push_back(path);
    (void)::chmod(path.c_str(), mode);
    system::SyncParentDirectory(path);
  }
  return error ? storage::SystemError("create", path, error.value()) : Status::Ok();
}

/// Appends each new path to `created`. Writes the cluster file last, so it never lacks its keys.
Status WriteInitFiles(const InitPlan& plan, std::vector<std::string>* created) {
  CAIRN_RETURN_IF_ERROR(MakeInitFolder(plan.folder, 0755, created));
  if (!plan.key_files.empty()) {
    CAIRN_RETURN_IF_ERROR(MakeInitFolder(plan.folder + "/keys", 0700, created));
  }
  for (const auto& [path, key] : plan.key_files) {
    CAIRN_RETURN_IF_ERROR(keys::SaveKeyFile(path, key));
    created->push_back(path);
  }
  const std::string& path = plan.cluster.path;
  const std::string text =
      std::string(config::kInitMarker) + " You may edit it; every machine needs the same file.\n" +
      config::FormatCluster(plan.cluster, {.entries = config::ToMemberEntries(plan.cluster)}, "");
  // The file is world-readable: it holds no secret, and the service runs as another user.
  CAIRN_RETURN_IF_ERROR(offline::WriteOutput(path, {.name = "a cluster file", .mode = 0644}, text));
  created->push_back(path);
  return config::LoadCluster(path).status();
}

/// Writes all files, or none.
Status WriteInitPlan(const InitPlan& plan) {
  std::vector<std::string> created;
  CAIRN_RETURN_IF_ERROR(CheckInitOverwritesNothing(plan));
  Status status = WriteInitFiles(plan, &created);
  for (; !status.ok() && !created.empty(); created.pop_back()) {
    std::error_code ignored;
    std::filesystem::remove(created.back(), ignored);
  }
  if (status.ok()) {
    client::ClusterPin(plan.cluster, client::StateDirectory("clusters")).RemoveAll();
  }
  return status;
}

/// Returns the instructions for starting the nodes on their machines.
std::string RemoteStartInstructions(const InitPlan& plan) {
  std::string steps = "Give each machine the cluster file and its own key only:\n\n";
  for (const config::NodeAddress& node : plan.cluster.nodes) {
    const bool is_ipv6 = node.host.find(':') != std::string::npos;
    steps += "  scp " + offline::ShellQuote(plan.cluster.path) + " " +
             offline::ShellQuote(plan.KeyPath("node" + std::to_string(node.id))) + " " +
             offline::ShellQuote(is_ipv6 ? "[" + node.host + "]:" : node.host + ":") + "\n";
  }
  return steps +
         "\nOn the machine of node N, install them and start the node:\n\n"
         "  sudo install -D -m 644 cluster.toml /etc/cairn/cluster.toml\n"
         "  sudo install -D -m 600 nodeN.key /etc/cairn/keys/nodeN.key && rm nodeN.key\n"
         "  sudo systemctl enable --now cairn@N\n\n"
         "Once the cluster has formed, add the output of `cairn key` as `key` to [cluster] in all\n"
         "copies of the file, so that nodes whose data is missing never form a new cluster.\n\n"
         "Without systemd, run `cairn server N --config cluster.toml --key nodeN.key` instead.\n"
         "The ports for HTTP and etcd's API are commented out, because they need certificates: "
         "see\n"
         "`cairn keys certs --help`.\n";
}

std::string InitInstructions(const InitPlan& plan) {
  const std::string cairn = "  " + offline::ShellQuote(program_invocation_name);
  const std::size_t count = plan.cluster.nodes.size();
  std::string steps = "Wrote " + plan.cluster.path + " with " + std::to_string(count) +
                      (count == 1 ? " node" : " nodes") +
                      (plan.is_local ? " on this machine.\n" : ".\n");
  if (!plan.key_files.empty()) {
    steps += "Wrote a key for each node, and the admin's client.key, to " + plan.folder +
             "/keys. Keep them secret.\n";
  }
  steps += "\n";
  if (!plan.is_local) {
    steps += RemoteStartInstructions(plan);
  } else if (plan.cluster.path == config::kSystemClusterFile) {
    steps += "Run the following commands as root. Start the nodes:\n\n  systemctl enable --now";
    for (const config::NodeAddress& node : plan.cluster.nodes) {
      steps += " cairn@" + std::to_string(node.id);
    }
    steps += "\n";
  } else {
    const bool is_here = plan.folder == storage::AbsolutePath(".");
    steps += "Start all nodes, or each in a terminal of its own with `cairn server N" +
             (is_here ? "" : " --config " + offline::ShellQuote(plan.cluster.path)) + "`:\n\n" +
             cairn + " dev " + (is_here ? "." : offline::ShellQuote(plan.folder)) +
             " --background\n";
  }
  steps += "\nThen use the cluster:\n\n";
  if (const Result<std::string> found = config::FindClusterFile("");
      !found.ok() || found.value() != plan.cluster.path) {
    steps += "  export CAIRN_CONFIG=" + offline::ShellQuote(plan.cluster.path) + "\n";
  }
  return steps + cairn + " wait --leader\n" + cairn + " put color green\n";
}

text::Json InitJson(const InitPlan& plan) {
  const auto key_file = [&plan](const std::string& name) {
    return plan.key_files.empty() ? text::Json() : text::Json(plan.KeyPath(name));
  };
  text::Json json{{"ok", true}, {"cluster_file", plan.cluster.path}};
  for (const config::NodeAddress& node : plan.cluster.nodes) {
    json["nodes"].push_back({{"id", node.id},
                             {"host", node.host},
                             {"client_port", node.client_port},
                             {"peer_port", node.peer_port},
                             {"key_file", key_file("node" + std::to_string(node.id))}});
  }
  json["client_key_file"] = key_file("client");
  return json;
}

int RunInit(const InitArgs& args, const Streams& streams) {
  if (const Status status = ValidateInitArgs(args); !status.ok()) {
    return ReportError(streams, args.json, "init", status);
  }
  const InitPlan plan = PlanInit(args);
  if (const Status status = WriteInitPlan(plan); !status.ok()) {
    return ReportError(streams, args.json, "init", status);
  }
  *streams.out << (args.json ? text::Dump(InitJson(plan)) + "\n" : InitInstructions(plan));
  return FinishOutput(streams, Code::kOk);
}

}  // namespace

void AddInit(CLI::App* parent, int* exit_code, const Streams& streams) {
  const auto args = std::make_shared<InitArgs>();
  CLI::App* app =
      parent->add_subcommand("init", "Write the cluster file and the keys of a new cluster");
  app->add_option("DIR", args->directory, "the folder for the files (default: the current one)");
  CLI::Option* nodes =
      app->add_option("--nodes", args->nodes, "the number of nodes on this machine (default: 3)")
          ->check(CLI::Range(1U, kMaxNodes))
          ->type_name("N");
  app->add_option("--hosts", args->hosts,
                  "the machine of each node, with commas; hosts beyond loopback get keys")
      ->delimiter(',')
      ->allow_extra_args(false)
      ->type_name("HOSTS")
      ->excludes(nodes);
  app->add_option("--name", args->name, "the cluster's name, which never changes (default: cairn)")
      ->type_name("NAME");
  app->add_flag("--keys", args->keys, "encrypt the links and admit only known clients");
  app->add_flag("--allow-faults", args->allow_faults,
                "allow `cairn fault`, which can kill nodes and wipe their data");
  app->add_flag("--json", args->json, "print JSON");
  app->callback([=] {
    const std::vector<CLI::Option*>& order = app->parse_order();
    const auto directory = std::ranges::find(order, app->get_option("DIR"));
    args->directory_follows_hosts = directory != order.begin() && directory != order.end() &&
                                    *(directory - 1) == app->get_option("--hosts");
    *exit_code = RunInit(*args, streams);
  });
}

}  // namespace cairn::cli
