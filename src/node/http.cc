#include "node/http.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <functional>
#include <string>
#include <utility>

#include "base/common/return_if_error.h"
#include "base/system/clock.h"
#include "base/text/text.h"
#include "config/host.h"
#include "config/listen.h"
#include "config/members_file.h"
#include "net/wire/tcp.h"
#include "node/connections.h"
#include "node/door/doors.h"
#include "node/door/etcd/etcd_door.h"
#include "node/door/http/http_door.h"
#include "node/faults/interceptor.h"

namespace cairn::node {
namespace {

/// Implements ports::etcd::Facts::look_up. `host` is in lower case.
Result<Member> LookUpInFile(const std::string& path, const std::string& host,
                            std::uint16_t peer_port) {
  const Result<config::Cluster> file = config::LoadCluster(path);
  CAIRN_RETURN_IF_ERROR(file.status());
  for (const config::NodeAddress& node : file->nodes) {
    if (node.peer_port == peer_port && text::Lower(node.host) == host) {
      return config::MemberOf(node);
    }
  }
  if (!config::IsHostName(host)) {
    return Status::Usage(text::Quote(host) +
                         " is not a name or address at which others can reach a node");
  }
  if (!file->has_keys() && !file->insecure && !config::IsLoopback(host)) {
    return Status::Usage(
        "the links of this cluster have no keys, so its nodes run at loopback addresses, and not "
        "at " +
        text::Quote(host) + ": give the cluster keys first");
  }
  return Member{.address = {.host = host, .peer_port = peer_port}};
}

door::etcd::Facts EtcdFactsOf(const config::Cluster& cluster, NodeId self,
                              const storage::DataDirectory& directory,
                              const std::shared_ptr<Metrics>& metrics,
                              const std::shared_ptr<EtcdMetrics>& of_etcd) {
  door::etcd::Facts facts{
      .self = self,
      .cluster = directory.identity().cluster,
      .folder = directory.path(),
      .look_up = std::bind_front(LookUpInFile, cluster.path),
      .metrics = [metrics, of_etcd] { return metrics->Text() + of_etcd->Text(); },
      .quota = [of_etcd] { return of_etcd->quota(); }};
  if (cluster.etcd_progress_seconds) {
    facts.progress_every = *cluster.etcd_progress_seconds * kSecond;
  }
  for (NodeId node = 1; node <= kMaxNodes; ++node) {
    // A node that is not in the file is assumed to use TLS if this node does.
    if (cluster.Find(cluster.Find(node) != nullptr ? node : self)->tls.any()) {
      facts.tls.insert(node);
    }
  }
  return facts;
}

}  // namespace

door::StartFacts StartFactsOf(const DurableState& memory) {
  return {.time = system::WallNow(),
          .incarnation = memory.directory.identity().incarnation,
          .tip = memory.ledger->head().tip,
          .lost_chain = !WordsOfALostMember(memory).empty(),
          .repaired = memory.repaired,
          .promised = memory.recovered.head.promised,
          .accepted = memory.recovered.head.accepted,
          .decided = memory.recovered.head.decided,
          .saved_state = memory.start.saved_state,
          .replayed = memory.recovered.head.decided - memory.start.saved_state,
          .keys = memory.start.counted_all_keys ? std::optional(memory.start.keys) : std::nullopt};
}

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

std::shared_ptr<EtcdMetrics> MakeEtcdMetrics(std::shared_ptr<const Metrics> own,
                                             const Hash& cluster) {
  return std::make_shared<EtcdMetrics>(std::move(own),
                                       std::bind_front(door::etcd::MemberIdIn, cluster));
}

std::unique_ptr<door::Door> AddHttpDoors(std::unique_ptr<door::Door> door,
                                         const config::Cluster& cluster, NodeId self,
                                         const DurableState& memory, const door::StartFacts& start,
                                         const std::shared_ptr<CertificateWatch>& certificates,
                                         const std::shared_ptr<Metrics>& metrics,
                                         const std::shared_ptr<EtcdMetrics>& of_etcd,
                                         const Surroundings& surroundings) {
  const storage::DataDirectory& directory = memory.directory;
  const config::NodeAddress& address = *cluster.Find(self);
  const ConnectionLimits limits = ShareDescriptors(address, net::FileLimit());
  const auto warn = [](const std::string& line) { spdlog::warn(line); };
  const std::string listen =
      surroundings.dev_listen.empty() ? config::ListenHost(cluster, self) : surroundings.dev_listen;
  const bool checks_users = config::HttpChecksUsers(cluster, listen);
  net::http::TlsSource tls;
  if (certificates->has_tls()) {
    tls = [certificates] { return certificates->identity(); };
  }
  std::vector<std::unique_ptr<door::Door>> doors;
  doors.push_back(std::move(door));
  if (address.http_port != 0) {
    door::HttpFacts facts = FactsOf(cluster, self, surroundings.dev_port);
    facts.metrics = [metrics] { return metrics->Text(); };
    facts.log = surroundings.log;
    facts.start = start;
    facts.tls = tls;
    facts.listen = listen;
    facts.most_connections = limits.http;
    facts.checks_users = checks_users;
    doors.push_back(std::make_unique<door::HttpDoor>(facts, warn));
  }
  if (address.etcd_port != 0) {
    door::etcd::Facts facts = EtcdFactsOf(cluster, self, directory, metrics, of_etcd);
    facts.more_ports = surroundings.crash_test_ports.value_or(std::vector<std::uint16_t>());
    const auto open = [&](std::uint16_t port) {
      const door::EtcdDoor::Place place{listen, port,        cluster.has_keys(),
                                        tls,    limits.etcd, checks_users};
      doors.push_back(std::make_unique<door::EtcdDoor>(facts, place, warn));
    };
    open(address.etcd_port);
    std::ranges::for_each(facts.more_ports, open);
  }
  if (cluster.allow_faults && surroundings.crash_test_ports) {
    return std::make_unique<Interceptor>(
        std::move(doors), memory.machine.get(),
        [ledger = memory.ledger.get()](Slot slot) { return ledger->Read(slot); });
  }
  if (cluster.allow_faults) {
    return std::make_unique<ClientFaults>(std::move(doors));
  }
  return doors.size() == 1 ? std::move(doors.front())
                           : std::make_unique<door::Doors>(std::move(doors));
}

}  // namespace cairn::node
