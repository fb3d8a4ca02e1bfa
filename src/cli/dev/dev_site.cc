#include "cli/dev/dev_site.h"

#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <utility>

#include "base/common/return_if_error.h"
#include "cli/dev/dev_file.h"
#include "cli/offline/new_cluster_words.h"
#include "client/link/acquaintance.h"
#include "config/find_cluster_file.h"
#include "config/host.h"
#include "storage/files/files.h"

namespace cairn::cli {
namespace {

constexpr std::uint16_t kDevPagePort = 8000;

text::Json DevJsonOf(const DevSite& site, const config::Cluster& file) {
  const auto port = [](std::uint16_t number) {
    return number == 0 ? text::Json() : text::Json(number);
  };
  text::Json json{{"ok", true},
                  {"cluster_file", file.path},
                  {"log", site.log()},
                  {"pid", ::getpid()},
                  {"page", site.page()}};
  for (const config::NodeAddress& node : file.nodes) {
    json["nodes"].push_back({{"id", node.id},
                             {"host", node.host},
                             {"client_port", node.client_port},
                             {"http_port", port(node.http_port)},
                             {"etcd_port", port(node.etcd_port)}});
  }
  return json;
}

}  // namespace

Status PrepareDevSite(const DevCommand& command, DevSite* site) {
  site->listen = command.listen;
  const bool free_ports = command.free_ports || command.background;
  site->folder = storage::AbsolutePath(command.directory);
  site->background = command.background;
  std::error_code error;
  std::filesystem::create_directories(site->folder, error);
  if (error) {
    return Status::Other("can't create the folder " + site->folder + ": " + error.message() +
                         "; name a folder that you may write");
  }
  // A script that sets CAIRN_CONFIG must not redirect other commands in its working directory.
  const config::RunningDev dev{
      .folder = site->folder,
      .started_in = config::IsClusterFileNamed("") ? "" : storage::AbsolutePath("."),
      .is_local = free_ports};
  Result<std::unique_ptr<config::DevPresence>> presence = config::DevPresence::Claim(dev);
  CAIRN_RETURN_IF_ERROR(presence.status());
  site->presence = std::move(presence).value();
  Result<config::Cluster> cluster =
      FindOrMakeDevFile(dev.file(), command.nodes, free_ports, &site->ports, site->presence.get());
  CAIRN_RETURN_IF_ERROR(cluster.status());
  site->cluster = std::move(cluster).value();
  const bool is_fixed =
      command.port ||
      (!free_ports && site->presence->ClaimPorts({kDevPagePort}) && site->ports.Hold(kDevPagePort));
  const Result<std::uint16_t> port =
      is_fixed ? command.port.value_or(kDevPagePort) : site->ports.Choose();
  CAIRN_RETURN_IF_ERROR(port.status());
  site->port = port.value();
  if (!is_fixed) {
    site->presence->ClaimPorts({site->port});
  }
  site->is_new =
      site->cluster.cluster_key.empty() &&
      std::ranges::none_of(site->cluster.nodes, [&](const config::NodeAddress& node) {
        return std::filesystem::exists(config::DefaultDataDirectory(site->cluster, node.id), error);
      });
  if (site->is_new) {
    client::Acquaintance(site->cluster, client::StateDirectory("clusters")).Forget();
  }
  const Result<std::string> found = config::FindClusterFileToAsk("");
  site->is_found = found.ok() && std::filesystem::equivalent(found.value(), dev.file(), error);
  return Status::Ok();
}

std::string DevSiteText(const DevSite& site) {
  std::string endpoints;
  for (const config::NodeAddress& node : site.cluster.nodes) {
    if (node.etcd_port != 0) {
      const bool is_ipv6 = node.host.find(':') != std::string::npos;
      endpoints += (endpoints.empty() ? "" : ",") + (is_ipv6 ? "[" + node.host + "]" : node.host) +
                   ":" + std::to_string(node.etcd_port);
    }
  }
  std::string text = "The page is at " + site.page() + ". ";
  text += site.background ? "The log is " + site.log() + ", and `cairn dev stop` stops all nodes.\n"
                          : "Here, help lists the commands, and Ctrl-C ends all nodes.\n";
  if (!endpoints.empty()) {
    text += "Clients of etcd connect to " + endpoints + ".\n";
  }
  if (!site.listen.empty() && !config::IsLoopback(site.listen)) {
    text += "Warning: the page, HTTP and etcd's API listen on " + site.listen +
            (site.cluster.has_keys()
                 ? ". Without certificates, tokens and data cross the network unencrypted.\n"
                 : " without keys. Anybody who reaches these ports can read, write and wipe all "
                   "data.\n");
  }
  if (!site.is_found) {
    text += "To reach this cluster with other commands: export CAIRN_CONFIG=" +
            offline::ShellWord(site.cluster.path) + "\n";
  }
  return text;
}

text::Json DevSiteJson(const DevSite& site) { return DevJsonOf(site, site.cluster); }

Result<text::Json> DevStatusJson(const DevSite& site, const std::map<NodeId, int>& pids) {
  const Result<config::Cluster> file = config::LoadCluster(site.cluster.path);
  CAIRN_RETURN_IF_ERROR(file.status());
  text::Json json = DevJsonOf(site, file.value());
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

}  // namespace cairn::cli
