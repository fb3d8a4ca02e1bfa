#include "node/http.h"

#include <spdlog/spdlog.h>

#include <string>
#include <utility>

#include "config/listen.h"
#include "door/doors.h"
#include "door/etcd/etcd_door.h"
#include "door/http/http_door.h"
#include "net/wire/tcp.h"
#include "node/connections.h"

namespace cairn::node {
namespace {

std::string UrlOf(const std::string& host, std::uint16_t port, bool tls = false) {
  return door::OriginsOf({{host, port, tls}}).front();
}

door::etcd::Facts EtcdFactsOf(const config::Cluster& cluster, NodeId self,
                              const storage::DataDirectory& directory,
                              const std::shared_ptr<Metrics>& metrics) {
  door::etcd::Facts facts{
      .self = self, .cluster = directory.identity().cluster, .members = {}, .metrics = [metrics] {
        return metrics->Text();
      }};
  for (const config::NodeAddress& node : cluster.nodes) {
    facts.members.push_back(
        {node.id, UrlOf(node.host, node.peer_port),
         node.etcd_port == 0 ? "" : UrlOf(node.host, node.etcd_port, node.tls.any())});
  }
  return facts;
}

}  // namespace

door::HttpFacts FactsOf(const config::Cluster& cluster, NodeId self, std::uint16_t dev_port) {
  door::HttpFacts facts;
  facts.self = self;
  facts.cluster_name = cluster.name;
  facts.allow_faults = cluster.allow_faults;
  facts.has_keys = cluster.has_keys();
  facts.name_of = [cluster](const Author& author) { return config::AuthorText(cluster, author); };
  facts.sites.resize(kMaxNodes + 1);
  facts.sites[0] = {"127.0.0.1", dev_port};
  for (const config::NodeAddress& node : cluster.nodes) {
    facts.sites.at(node.id) = {node.host, node.http_port, node.tls.any(), node.http_urls};
  }
  return facts;
}

std::unique_ptr<door::Door> AddHttpDoors(std::unique_ptr<door::Door> door,
                                         const config::Cluster& cluster, NodeId self,
                                         const storage::DataDirectory& directory,
                                         const std::shared_ptr<Metrics>& metrics,
                                         const Surroundings& surroundings) {
  const config::NodeAddress& address = *cluster.Find(self);
  const ConnectionLimits limits = ShareDescriptors(address, net::FileLimit());
  const auto warn = [](const std::string& line) { spdlog::warn(line); };
  std::vector<std::unique_ptr<door::Door>> doors;
  doors.push_back(std::move(door));
  if (address.http_port != 0) {
    door::HttpFacts facts = FactsOf(cluster, self, surroundings.dev_port);
    facts.metrics = [metrics] { return metrics->Text(); };
    facts.log = surroundings.log;
    facts.tls = address.tls;
    facts.listen = config::ListenHost(cluster, self);
    facts.most_connections = limits.http;
    doors.push_back(std::make_unique<door::HttpDoor>(facts, warn));
  }
  if (address.etcd_port != 0) {
    const door::EtcdDoor::Place place{config::ListenHost(cluster, self), address.etcd_port,
                                      cluster.has_keys(), address.tls, limits.etcd};
    doors.push_back(std::make_unique<door::EtcdDoor>(EtcdFactsOf(cluster, self, directory, metrics),
                                                     place, warn));
  }
  return doors.size() == 1 ? std::move(doors.front())
                           : std::make_unique<door::Doors>(std::move(doors));
}

}  // namespace cairn::node
