#include "dev/dev_setup.h"

#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <utility>

#include "base/common/return_if_error.h"
#include "client/link/cluster_pin.h"
#include "config/find_cluster_file.h"
#include "config/host.h"
#include "dev/dev_file.h"
#include "node/start/resource_checks.h"
#include "offline/new_cluster_text.h"
#include "storage/files/files.h"

namespace cairn::dev {
namespace {

constexpr std::uint16_t kDevPagePort = 8000;

text::Json BuildDevJson(const DevSetup& setup, const config::Cluster& file) {
  const auto port = [](std::uint16_t number) {
    return number == 0 ? text::Json() : text::Json(number);
  };
  text::Json json{{"ok", true},
                  {"cluster_file", file.path},
                  {"log", setup.log_path()},
                  {"pid", ::getpid()},
                  {"page", setup.page_url()}};
  for (const config::NodeAddress& node : file.nodes) {
    json["nodes"].push_back({{"id", node.id},
                             {"host", node.host},
                             {"client_port", node.client_port},
                             {"http_port", port(node.http_port)},
                             {"etcd_port", port(node.etcd_port)}});
  }
  return json;
}

/// Applies --insecure, and fails if the nodes would refuse to start without it.
Status SettleLocalUsers(bool insecure, config::Cluster* file) {
  if (insecure && !file->insecure) {
    if (!CheckIsDevFile(*file).ok()) {
      return Status::Usage(
          "--insecure changes only a file that `cairn dev` has written; write "
          "insecure = true in [cluster] of " +
          file->path + " yourself");
    }
    file->insecure = true;
    return RewriteDevFile(*file, file->cluster_key);
  }
  return start::CheckUsersCanBeIdentified(*file);
}

}  // namespace

Status PrepareDevSetup(const DevOptions& options, DevSetup* setup) {
  setup->listen = options.listen;
  const bool free_ports = options.free_ports || options.background;
  setup->folder = storage::AbsolutePath(options.directory);
  setup->background = options.background;
  std::error_code error;
  std::filesystem::create_directories(setup->folder, error);
  if (error) {
    return Status::Other("can't create the folder " + setup->folder + ": " + error.message() +
                         "; name a folder that you may write");
  }
  // A script that sets CAIRN_CONFIG must not redirect other commands in its working directory.
  const config::RunningDev dev{
      .folder = setup->folder,
      .started_in = config::IsClusterFileExplicit("") ? "" : storage::AbsolutePath("."),
      .is_local = free_ports};
  Result<std::unique_ptr<config::DevRegistration>> registration =
      config::DevRegistration::Claim(dev);
  CAIRN_RETURN_IF_ERROR(registration.status());
  setup->registration = std::move(registration).value();
  Result<config::Cluster> cluster = LoadOrCreateDevFile(dev.file(), options.nodes, free_ports,
                                                        &setup->ports, setup->registration.get());
  CAIRN_RETURN_IF_ERROR(cluster.status());
  setup->cluster = std::move(cluster).value();
  CAIRN_RETURN_IF_ERROR(SettleLocalUsers(options.insecure, &setup->cluster));
  const bool is_fixed =
      options.port || (!free_ports && setup->registration->ClaimPorts({kDevPagePort}) &&
                       setup->ports.Reserve(kDevPagePort));
  const Result<std::uint16_t> port =
      is_fixed ? options.port.value_or(kDevPagePort) : setup->ports.ReserveAny();
  CAIRN_RETURN_IF_ERROR(port.status());
  setup->port = port.value();
  if (!is_fixed) {
    setup->registration->ClaimPorts({setup->port});
  }
  setup->is_new = setup->cluster.cluster_key.empty() &&
                  std::ranges::none_of(setup->cluster.nodes, [&](const config::NodeAddress& node) {
                    return std::filesystem::exists(
                        config::DefaultDataDirectory(setup->cluster, node.id), error);
                  });
  if (setup->is_new) {
    client::ClusterPin(setup->cluster, client::StateDirectory("clusters")).RemoveAll();
  }
  const Result<std::string> found = config::FindClusterFileForClient("");
  setup->is_default_cluster =
      found.ok() && std::filesystem::equivalent(found.value(), dev.file(), error);
  return Status::Ok();
}

std::string DevSetupText(const DevSetup& setup) {
  std::string endpoints;
  for (const config::NodeAddress& node : setup.cluster.nodes) {
    if (node.etcd_port != 0) {
      const bool is_ipv6 = node.host.find(':') != std::string::npos;
      endpoints += (endpoints.empty() ? "" : ",") + (is_ipv6 ? "[" + node.host + "]" : node.host) +
                   ":" + std::to_string(node.etcd_port);
    }
  }
  std::string text = "The page is at " + setup.page_url() + ". ";
  text += setup.background
              ? "The log is " + setup.log_path() + ", and `cairn dev stop` stops all nodes.\n"
              : "Here, help lists the commands, and Ctrl-C ends all nodes.\n";
  if (!endpoints.empty()) {
    text += "Clients of etcd connect to " + endpoints + ".\n";
  }
  if (!setup.listen.empty() && !config::IsLoopback(setup.listen)) {
    text += "Warning: the page, HTTP and etcd's API listen on " + setup.listen +
            (setup.cluster.has_keys()
                 ? ". Without certificates, tokens and data cross the network unencrypted.\n"
                 : " without keys. Anybody who reaches these ports can read, write and wipe all "
                   "data.\n");
  } else if (setup.cluster.insecure && !setup.cluster.has_keys()) {
    text +=
        "Warning: the cluster file has insecure = true, so every user of this machine can read, "
        "write and wipe all data.\n";
  }
  if (!setup.is_default_cluster) {
    text += "To reach this cluster with other commands: export CAIRN_CONFIG=" +
            offline::ShellQuote(setup.cluster.path) + "\n";
  }
  return text;
}

text::Json DevSetupJson(const DevSetup& setup) { return BuildDevJson(setup, setup.cluster); }

Result<text::Json> DevStatusJson(const DevSetup& setup, const std::map<NodeId, int>& pids) {
  const Result<config::Cluster> file = config::LoadCluster(setup.cluster.path);
  CAIRN_RETURN_IF_ERROR(file.status());
  text::Json json = BuildDevJson(setup, file.value());
  for (text::Json& node : json["nodes"]) {
    const auto id = node["id"].get<NodeId>();
    node["pid"] = pids.contains(id) ? text::Json(pids.at(id)) : text::Json();
  }
  return json;
}

std::string DevStatusText(const text::Json& status) {
  std::string text;
  for (const text::Json& node : status.at("nodes")) {
    const std::string id = node.at("id").dump();
    text += "node " + id +
            (node.at("pid").is_null() ? " is stopped; `cairn dev logs " + id + "` shows why"
                                      : " runs as process " + node.at("pid").dump());
    if (!node.at("pid").is_null() && !node.at("etcd_port").is_null()) {
      text += ", with etcd's API at port " + node.at("etcd_port").dump();
    }
    text += "\n";
  }
  return text + "The page is at " + status.value("page", "") + ", and the cluster file is " +
         status.value("cluster_file", "") + ".\n`cairn status` shows the leader and the chain.\n";
}

}  // namespace cairn::dev
