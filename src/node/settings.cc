#include "node/settings.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <memory>
#include <tuple>
#include <utility>

#include "config/listen.h"
#include "net/wire/tcp.h"
#include "node/connections.h"
#include "text/text.h"

namespace cairn::node {
namespace {

std::optional<keys::LinkKeys> KeyOf(const config::Cluster& cluster) {
  return cluster.own == nullptr ? std::nullopt : std::optional(cluster.own->link);
}

/// The settings of a node's own table that differ, and that a running node can't follow.
std::vector<std::string> LeftForTheNextStart(const config::NodeAddress& runs,
                                             const config::NodeAddress& file) {
  std::vector<std::string> names;
  for (const auto& [name, same] : {std::pair("http_port", runs.http_port == file.http_port),
                                   std::pair("etcd_port", runs.etcd_port == file.etcd_port),
                                   std::pair("http_urls", runs.http_urls == file.http_urls),
                                   std::pair("the use of TLS", runs.tls.any() == file.tls.any())}) {
    if (!same) {
      names.emplace_back(name);
    }
  }
  return names;
}

}  // namespace

// The nodes are callers, too: who has a node's key can do everything anyway.
door::Callers CallersOf(const config::Cluster& cluster) {
  door::Callers callers;
  for (const config::Client& client : cluster.clients) {
    callers.emplace(client.key, std::make_shared<const api::Caller>(client.caller));
  }
  for (const config::NodeAddress& node : cluster.nodes) {
    if (node.key) {
      callers.emplace(
          *node.key,
          std::make_shared<const api::Caller>(api::Caller{
              "node" + std::to_string(node.id), api::Role::kAdmin, {}, keys::AuthorOf(*node.key)}));
    }
  }
  return callers;
}

net::PeerNetworkOptions PeerOptions(const config::Cluster& cluster,
                                    const storage::Identity& identity) {
  const config::NodeAddress& address = *cluster.Find(identity.node);
  net::PeerNetworkOptions options;
  options.self = identity.node;
  options.incarnation = identity.incarnation;
  options.cluster = identity.cluster;
  options.cluster_name = cluster.name;
  options.host = config::ListenHost(cluster, identity.node);
  options.peer_port = address.peer_port;
  for (const config::NodeAddress& node : cluster.nodes) {
    if (node.id != identity.node) {
      options.peers.push_back({node.id, node.host, node.peer_port, node.key});
    }
  }
  options.key = KeyOf(cluster);
  options.plain_links = cluster.plain_links;
  options.allow_faults = cluster.allow_faults;
  options.warn = [](const std::string& line) { spdlog::warn(line); };
  return options;
}

door::ClientDoorOptions DoorOptions(const config::Cluster& cluster,
                                    const storage::Identity& identity) {
  const config::NodeAddress& address = *cluster.Find(identity.node);
  return {.self = identity.node,
          .cluster = identity.cluster,
          .cluster_name = cluster.name,
          .host = config::ListenHost(cluster, identity.node),
          .client_port = address.client_port,
          .warn = [](const std::string& line) { spdlog::warn(line); },
          .key = KeyOf(cluster),
          .most_connections = ShareDescriptors(address, net::FileLimit()).client};
}

Settings::Settings(config::Cluster cluster, const DurableState* memory, net::PeerNetwork* peers,
                   door::Door* door, replica::Replica* replica)
    : cluster_(std::move(cluster)),
      memory_(memory),
      peers_(peers),
      door_(door),
      replica_(replica) {}

void Settings::AdmitCallers() {
  door_->SetCallers(CallersOf(cluster_), cluster_.plain_links);
  replica_->RequireAuthors(cluster_.has_keys() && !cluster_.plain_links);
  std::vector<api::Caller> callers;
  for (const auto& [key, caller] : CallersOf(cluster_)) {
    callers.push_back(*caller);
  }
  replica_->SetCallers(callers);
}

Result<std::string> Settings::Reload() {
  const Result<config::Cluster> cluster = config::LoadCluster(cluster_.path);
  Result<std::string> done =
      cluster.ok() ? TakeKeys(cluster.value()) : Result<std::string>(cluster.status());
  if (done.ok()) {
    spdlog::info(done.value());
  } else {
    spdlog::error("the old keys and clients stay: {}", done.status().message());
  }
  return done;
}

Result<std::string> Settings::TakeKeys(const config::Cluster& cluster) {
  const NodeId self = identity().node;
  const auto place = [](const config::NodeAddress& node) {
    return std::tuple(node.id, node.host, node.client_port, node.peer_port);
  };
  const bool same = std::ranges::equal(cluster.nodes, cluster_.nodes, {}, place, place) &&
                    cluster.name == cluster_.name && cluster.has_keys() == cluster_.has_keys();
  if (!same) {
    return Status::Usage("the name, the nodes or the use of keys has changed in " + cluster.path +
                         ", which only a restart of this node can follow; nothing was taken over");
  }
  if (Status safe = config::CheckListen(cluster, self, cluster_.listen); !safe.ok()) {
    return safe;
  }
  const config::NodeAddress& runs = *cluster_.Find(self);
  const config::NodeAddress& file = *cluster.Find(self);
  std::string more;
  if (runs.tls.any() && file.tls.any() && (runs.http_port != 0 || runs.etcd_port != 0)) {
    const Result<std::function<void()>> use = door_->TryCertificate(file.tls);
    if (!use.ok()) {
      return Status::Usage(use.status().message() +
                           "; nothing was taken over: correct it, and reload again");
    }
    use.value()();  // nothing below can fail
    more = "; the certificate is that of " + file.tls.certificate;
  }
  std::vector<std::string> left = LeftForTheNextStart(runs, file);
  if (cluster.allow_faults != cluster_.allow_faults) {
    left.emplace_back("allow_faults");
  }
  if (!left.empty()) {
    more += "; only a restart of this node follows the change of " + text::JoinWords(left);
  }
  if (!cluster.has_keys()) {
    return "there are no keys and clients in " + cluster.path + " to read again" + more;
  }
  const bool new_peers =
      !std::ranges::equal(cluster.nodes, cluster_.nodes, {}, &config::NodeAddress::key,
                          &config::NodeAddress::key) ||
      cluster.plain_links != cluster_.plain_links;
  for (config::NodeAddress& node : cluster_.nodes) {
    node.key = cluster.Find(node.id)->key;
  }
  cluster_.clients = cluster.clients;
  cluster_.plain_links = cluster.plain_links;
  AdmitCallers();
  if (new_peers) {
    peers_->SetKeys(PeerOptions(cluster_, identity()).peers, cluster_.plain_links);
  }
  return "the keys of " + std::to_string(cluster_.nodes.size()) + " nodes and " +
         std::to_string(cluster_.clients.size()) + " clients are those of " + cluster_.path +
         " now" +
         (cluster_.plain_links ? "; who has no key may do everything, too (plain_links)" : "") +
         more;
}

}  // namespace cairn::node
