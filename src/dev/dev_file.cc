#include "dev/dev_file.h"

#include <sys/stat.h>

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <utility>

#include "base/common/return_if_error.h"
#include "base/text/text.h"
#include "config/file_edit.h"
#include "config/find_cluster_file.h"
#include "config/members_file.h"

namespace cairn::dev {
namespace {

constexpr NodeId kBasePeerPort = 5100;
constexpr NodeId kBaseHttpPort = 8000;
constexpr NodeId kFirstEtcdPort = 2379;
constexpr NodeId kEtcdPortStep = 100;
constexpr char kDevHost[] = "127.0.0.1";

std::vector<std::uint16_t> ListLoopbackPorts(const config::Cluster& file) {
  std::vector<std::uint16_t> ports;
  for (const config::NodeAddress& node : file.nodes) {
    if (node.host == kDevHost) {
      ports.insert(ports.end(), {node.client_port, node.peer_port, node.http_port, node.etcd_port});
    }
  }
  std::erase(ports, 0);
  return ports;
}

/// Returns kUsage if so many client ports are in use that no majority could start.
Status ReserveClusterPorts(const config::Cluster& file, ReservedPorts* ports) {
  std::vector<std::string> taken;
  for (const config::NodeAddress& node : file.nodes) {
    if (node.host != kDevHost) {
      continue;
    }
    if (!ports->Reserve(node.client_port)) {
      taken.push_back(std::to_string(node.client_port));
    }
    for (const std::uint16_t port : {node.peer_port, node.http_port, node.etcd_port}) {
      (void)ports->Reserve(port);  // The node itself reports a port in use.
    }
  }
  if (file.nodes.size() - taken.size() >= QuorumOf(file.nodes.size())) {
    return Status::Ok();
  }
  return Status::Usage((taken.size() == 1 ? "port " : "ports ") + text::JoinWords(taken) + " of " +
                       file.path + (taken.size() == 1 ? " is" : " are") +
                       " in use; stop the cluster that runs there, or start a new one with `cairn "
                       "dev NEW_FOLDER`");
}

}  // namespace

config::NodeAddress DefaultNodeAddress(NodeId node) {
  const auto port = [](NodeId number) { return static_cast<std::uint16_t>(number); };
  return {.id = node,
          .host = kDevHost,
          .client_port = port(config::kBaseClientPort + node),
          .peer_port = port(kBasePeerPort + node),
          .http_port = port(kBaseHttpPort + node),
          .etcd_port = port(kFirstEtcdPort + kEtcdPortStep * (node - 1))};
}

Status ChooseFreePorts(config::NodeAddress* node, ReservedPorts* ports) {
  for (std::uint16_t* const port :
       {&node->client_port, &node->peer_port, &node->http_port, &node->etcd_port}) {
    const Result<std::uint16_t> chosen = *port == 0 ? *port : ports->ReserveAny();
    CAIRN_RETURN_IF_ERROR(chosen.status());
    *port = chosen.value();
  }
  return Status::Ok();
}

Result<config::Cluster> LoadOrCreateDevFile(const std::string& path, NodeId nodes, bool free_ports,
                                            ReservedPorts* ports,
                                            config::DevRegistration* registration) {
  config::Cluster file;
  if (std::error_code error; std::filesystem::exists(path, error)) {
    Result<config::Cluster> found = config::LoadCluster(path);
    CAIRN_RETURN_IF_ERROR(found.status());
    file = found.value();
    // A file with the cluster key belongs to a chain that may have recorded its ports.
    if (registration->ClaimPorts(ListLoopbackPorts(file)) || !CheckIsDevFile(file).ok() ||
        !file.cluster_key.empty()) {
      const Status reserved = ReserveClusterPorts(file, ports);
      return reserved.ok() ? std::move(found) : reserved;
    }
    free_ports = true;
  } else {
    file.path = path;
    file.name = "cairn";
    file.allow_faults = true;
    for (NodeId node = 1; node <= nodes; ++node) {
      file.nodes.push_back(DefaultNodeAddress(node));
    }
    const std::vector<std::uint16_t> default_ports = ListLoopbackPorts(file);
    free_ports = free_ports || !registration->ClaimPorts(default_ports) ||
                 !std::ranges::all_of(default_ports,
                                      [ports](std::uint16_t port) { return ports->Reserve(port); });
  }
  Status status;
  if (free_ports) {
    *ports = ReservedPorts();
    registration->ReleasePorts();
    for (config::NodeAddress& node : file.nodes) {
      status = status.ok() ? ChooseFreePorts(&node, ports) : status;
    }
    registration->ClaimPorts(ListLoopbackPorts(file));
  }
  status = status.ok() ? RewriteDevFile(file, "") : status;
  return status.ok() ? config::LoadCluster(path) : status;
}

Status CheckIsDevFile(const config::Cluster& file) {
  return config::StartsWithMarker(file.path, config::kDevMarker)
             ? Status::Ok()
             : Status::Usage(
                   "`cairn dev` has not written " + file.path +
                   ", and leaves it as it is: use `cairn member`, or start `cairn dev` in "
                   "a new folder");
}

Status RewriteDevFile(const config::Cluster& file, const std::string& cluster_key) {
  Members listed;
  for (const config::NodeAddress& node : file.nodes) {
    listed.entries.push_back(config::ToMember(node));
  }
  std::ranges::sort(listed.entries, {}, &Member::id);
  // World-readable: the file has no secrets, and with keys or `insecure` other users may be
  // clients.
  return config::SaveTextFile(file.path,
                              std::string(config::kDevMarker) +
                                  " It writes it again when nodes or ports change.\n" +
                                  config::FormatCluster(file, listed, cluster_key),
                              mode_t{0644});
}

Result<config::NodeAddress> ChooseDevNodeAddress(const config::Cluster& file, NodeId node,
                                                 ReservedPorts* ports) {
  const bool uses_default_ports =
      std::ranges::all_of(file.nodes, [](const config::NodeAddress& each) {
        return each.host == kDevHost && each.client_port == DefaultNodeAddress(each.id).client_port;
      });
  const config::NodeAddress* const listed = file.Find(node);
  config::NodeAddress address = listed == nullptr ? DefaultNodeAddress(node) : *listed;
  address.key.reset();
  const Status chosen =
      listed == nullptr && !uses_default_ports ? ChooseFreePorts(&address, ports) : Status::Ok();
  return chosen.ok() ? Result<config::NodeAddress>(address) : chosen;
}

}  // namespace cairn::dev
