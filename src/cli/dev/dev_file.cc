#include "cli/dev/dev_file.h"

#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <memory>
#include <utility>

#include "config/members_file.h"
#include "net/wire/tcp.h"
#include "storage/files/draft_file.h"

namespace cairn::cli {
namespace {

constexpr int kBaseClientPort = 5000;
constexpr int kBasePeerPort = 5100;
constexpr int kBaseHttpPort = 8000;
constexpr char kDevHost[] = "127.0.0.1";
constexpr char kDevMark[] = "# Written by `cairn dev`.";

config::NodeAddress PlannedNode(NodeId node) {
  const auto port = [node](int base) { return static_cast<std::uint16_t>(base + node); };
  return {.id = node,
          .host = kDevHost,
          .client_port = port(kBaseClientPort),
          .peer_port = port(kBasePeerPort),
          .http_port = port(kBaseHttpPort)};
}

Result<config::NodeAddress> NodeAtFreePorts(NodeId node) {
  config::NodeAddress address{.id = node, .host = kDevHost};
  Status status;
  std::vector<int> sockets;  // All stay open to the end, so that the ports differ.
  for (std::uint16_t* const port : {&address.client_port, &address.peer_port, &address.http_port}) {
    const Result<int> listener = net::ListenAt(kDevHost, 0, "host");
    if (!listener.ok()) {
      status = listener.status();
      break;
    }
    sockets.push_back(listener.value());
    sockaddr_storage name{};
    socklen_t size = sizeof name;
    (void)::getsockname(listener.value(), reinterpret_cast<sockaddr*>(&name), &size);
    *port = net::PortOf(name);
  }
  std::ranges::for_each(sockets, ::close);
  return status.ok() ? Result<config::NodeAddress>(std::move(address)) : status;
}

}  // namespace

Result<config::Cluster> FindOrMakeDevFile(const std::string& directory, NodeId nodes) {
  config::Cluster file;
  file.path = directory + "/cluster.toml";
  std::error_code error;
  if (!std::filesystem::exists(file.path, error)) {
    std::filesystem::create_directories(directory, error);
    file.name = "cairn";
    file.allow_faults = true;
    for (NodeId node = 1; node <= nodes; ++node) {
      file.nodes.push_back(PlannedNode(node));
    }
    if (Status written = RewriteDevFile(file, ""); !written.ok()) {
      return written;
    }
  }
  return config::LoadCluster(file.path);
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

Result<config::NodeAddress> PlaceDevNode(const config::Cluster& file, NodeId node) {
  const config::Cluster planned = WithPlannedNodes(file);
  const config::NodeAddress* const place = planned.Find(node);
  if (place == nullptr) {
    return NodeAtFreePorts(node);
  }
  config::NodeAddress address = *place;
  address.key.reset();
  return address;
}

}  // namespace cairn::cli
