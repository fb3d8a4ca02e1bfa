#include "cli/dev/dev_file.h"

#include <sys/stat.h>

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <memory>
#include <utility>

#include "config/members_file.h"
#include "storage/files/draft_file.h"
#include "text/text.h"

namespace cairn::cli {
namespace {

constexpr NodeId kBaseClientPort = 5000;
constexpr NodeId kBasePeerPort = 5100;
constexpr NodeId kBaseHttpPort = 8000;
constexpr NodeId kFirstEtcdPort = 2379;
constexpr NodeId kEtcdPortStep = 100;
constexpr char kDevHost[] = "127.0.0.1";
constexpr char kDevMark[] = "# Written by `cairn dev`.";

Result<config::NodeAddress> NodeAtFreePorts(NodeId node, HeldPorts* ports) {
  config::NodeAddress address{.id = node, .host = kDevHost};
  for (std::uint16_t* const port :
       {&address.client_port, &address.peer_port, &address.http_port, &address.etcd_port}) {
    const Result<std::uint16_t> chosen = ports->Choose();
    if (!chosen.ok()) {
      return chosen.status();
    }
    *port = chosen.value();
  }
  return address;
}

/// Usage if no majority of the nodes could start.
Status HoldPortsOf(const config::Cluster& file, HeldPorts* ports) {
  std::vector<std::string> taken;
  for (const config::NodeAddress& node : file.nodes) {
    if (node.host != kDevHost) {
      continue;
    }
    if (!ports->Hold(node.client_port)) {
      taken.push_back(std::to_string(node.client_port));
    }
    for (const std::uint16_t port : {node.peer_port, node.http_port, node.etcd_port}) {
      (void)ports->Hold(port);  // The node says so if it is taken.
    }
  }
  if (file.nodes.size() - taken.size() >= QuorumOf(file.nodes.size())) {
    return Status::Ok();
  }
  return Status::Usage((taken.size() == 1 ? "port " : "ports ") + text::JoinWords(taken) + " of " +
                       file.path + (taken.size() == 1 ? " is" : " are") +
                       " in use; stop the cluster that runs there, or start a new one with `cairn "
                       "dev NEW_FOLDER --free-ports`");
}

}  // namespace

config::NodeAddress PlannedNode(NodeId node) {
  const auto port = [](NodeId number) { return static_cast<std::uint16_t>(number); };
  return {.id = node,
          .host = kDevHost,
          .client_port = port(kBaseClientPort + node),
          .peer_port = port(kBasePeerPort + node),
          .http_port = port(kBaseHttpPort + node),
          .etcd_port = port(kFirstEtcdPort + kEtcdPortStep * (node - 1))};
}

Result<config::Cluster> FindOrMakeDevFile(const std::string& path, NodeId nodes, bool free_ports,
                                          HeldPorts* ports) {
  std::error_code error;
  if (std::filesystem::exists(path, error)) {
    Result<config::Cluster> found = config::LoadCluster(path);
    const Status held = found.ok() ? HoldPortsOf(found.value(), ports) : Status::Ok();
    return held.ok() ? std::move(found) : held;
  }
  config::Cluster file;
  file.path = path;
  file.name = "cairn";
  file.allow_faults = true;
  for (NodeId node = 1; node <= nodes; ++node) {
    const Result<config::NodeAddress> address =
        free_ports ? NodeAtFreePorts(node, ports) : PlannedNode(node);
    if (!address.ok()) {
      return address.status();
    }
    file.nodes.push_back(address.value());
  }
  Status status = free_ports ? Status::Ok() : HoldPortsOf(file, ports);
  status = status.ok() ? RewriteDevFile(file, "") : status;
  return status.ok() ? config::LoadCluster(path) : status;
}

Status CheckIsDevFile(const config::Cluster& file) {
  std::string first;
  std::getline(std::ifstream(file.path), first);
  return first.starts_with(kDevMark)
             ? Status::Ok()
             : Status::Usage(
                   "`cairn dev` has not written " + file.path +
                   ", and leaves it as it is: use `cairn member`, or start `cairn dev` in "
                   "a new folder");
}

Status RewriteDevFile(const config::Cluster& file, const std::string& cluster_key) {
  Members listed;
  for (const config::NodeAddress& node : file.nodes) {
    listed.all.push_back(config::MemberOf(node));
  }
  std::ranges::sort(listed.all, {}, &Member::id);
  const Result<std::unique_ptr<storage::DraftFile>> draft = storage::DraftFile::Begin(file.path);
  if (!draft.ok()) {
    return draft.status();
  }
  Status status = draft.value()->Append(std::string(kDevMark) +
                                        " It writes it again when a node comes or goes.\n" +
                                        config::FormatCluster(file, listed, cluster_key));
  status = status.ok() ? draft.value()->Publish() : status;
  if (status.ok()) {
    (void)::chmod(file.path.c_str(), 0644);  // It has no secret, and other users may be clients.
  }
  return status;
}

config::Cluster WithPlannedNodes(config::Cluster file) {
  const bool is_as_planned = std::ranges::all_of(file.nodes, [](const config::NodeAddress& node) {
    return node.host == kDevHost && node.client_port == PlannedNode(node.id).client_port;
  });
  for (NodeId node = 1; is_as_planned && node <= kMaxNodes; ++node) {
    if (std::ranges::count(file.nodes, node, &config::NodeAddress::id) == 0) {
      file.nodes.push_back(PlannedNode(node));
    }
  }
  std::ranges::sort(file.nodes, {}, &config::NodeAddress::id);
  return file;
}

Result<config::NodeAddress> PlaceDevNode(const config::Cluster& file, NodeId node,
                                         HeldPorts* ports) {
  const config::Cluster planned = WithPlannedNodes(file);
  const config::NodeAddress* const place = planned.Find(node);
  if (place == nullptr) {
    return NodeAtFreePorts(node, ports);
  }
  config::NodeAddress address = *place;
  address.key.reset();
  return address;
}

}  // namespace cairn::cli
