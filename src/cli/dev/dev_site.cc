#include "cli/dev/dev_site.h"

#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <utility>

#include "cli/dev/dev_file.h"
#include "client/link/acquaintance.h"
#include "config/find_cluster_file.h"
#include "offline/new_cluster_words.h"
#include "storage/files/files.h"

namespace cairn::cli {
namespace {

constexpr std::uint16_t kDevPagePort = 8000;

std::string DevPageUrl(const DevSite& site) {
  return "http://127.0.0.1:" + std::to_string(site.port) + "/";
}

}  // namespace

Status PrepareDevSite(const DevCommand& command, DevSite* site) {
  const bool free_ports = command.free_ports || command.background;
  site->folder = storage::AbsolutePath(command.directory);
  site->background = command.background;
  std::error_code error;
  std::filesystem::create_directories(site->folder, error);
  if (error) {
    return Status::Other("can't create the folder " + site->folder + ": " + error.message() +
                         "; name a folder that you may write");
  }
  // A script that sets CAIRN_CONFIG must not redirect the commands of others in its working directory.
  const config::RunningDev dev{
      .folder = site->folder,
      .started_in = config::IsClusterFileNamed("") ? "" : storage::AbsolutePath("."),
      .is_local = free_ports};
  Result<std::unique_ptr<config::DevPresence>> presence = config::DevPresence::Claim(dev);
  if (!presence.ok()) {
    return presence.status();
  }
  site->presence = std::move(presence).value();
  Result<config::Cluster> cluster =
      FindOrMakeDevFile(dev.file(), command.nodes, free_ports, &site->ports);
  if (!cluster.ok()) {
    return cluster.status();
  }
  site->cluster = std::move(cluster).value();
  const Result<std::uint16_t> port =
      free_ports && !command.port ? site->ports.Choose() : command.port.value_or(kDevPagePort);
  if (!port.ok()) {
    return port.status();
  }
  site->port = port.value();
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
  std::string text = "The page is at " + DevPageUrl(site) + ". ";
  text += site.background ? "The log is " + site.log() + ", and `cairn dev stop` stops all nodes.\n"
                          : "Here, help lists the commands, and Ctrl-C ends all nodes.\n";
  if (!endpoints.empty()) {
    text += "Clients of etcd connect to " + endpoints + ".\n";
  }
  if (!site.is_found) {
    text += "To reach this cluster with other commands: export CAIRN_CONFIG=" +
            offline::ShellWord(site.cluster.path) + "\n";
  }
  return text;
}

text::Json DevSiteJson(const DevSite& site) {
  const auto port = [](std::uint16_t number) {
    return number == 0 ? text::Json() : text::Json(number);
  };
  text::Json json{{"ok", true},
                  {"cluster_file", site.cluster.path},
                  {"log", site.log()},
                  {"pid", ::getpid()},
                  {"page", DevPageUrl(site)}};
  for (const config::NodeAddress& node : site.cluster.nodes) {
    json["nodes"].push_back({{"id", node.id},
                             {"host", node.host},
                             {"client_port", node.client_port},
                             {"http_port", port(node.http_port)},
                             {"etcd_port", port(node.etcd_port)}});
  }
  return json;
}

}  // namespace cairn::cli
