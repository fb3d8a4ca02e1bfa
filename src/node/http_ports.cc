#include "node/http_ports.h"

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
#include "node/faults/interceptor.h"
#include "node/ports/client_ports.h"
#include "node/ports/etcd/etcd_port.h"
#include "node/ports/http/http_port.h"

namespace cairn::node {
namespace {

/// Implements ports::etcd::ServerConfig::find_node. `host` is in lower case.
Result<Member> FindNodeInClusterFile(const std::string& path, const std::string& host,
                                     std::uint16_t peer_port) {
  const Result<config::Cluster> file = config::LoadCluster(path);
  CAIRN_RETURN_IF_ERROR(file.status());
  for (const config::NodeAddress& node : file->nodes) {
    if (node.peer_port == peer_port && text::Lower(node.host) == host) {
      return config::ToMember(node);
    }
  }
  if (!config::IsValidHost(host)) {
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

ports::etcd::ServerConfig MakeEtcdConfig(const config::Cluster& cluster, NodeId self,
                                         const storage::DataDirectory& directory,
                                         const std::shared_ptr<Metrics>& metrics,
                                         const std::shared_ptr<EtcdMetrics>& etcd_metrics) {
  ports::etcd::ServerConfig port_config{
      .self = self,
      .cluster = directory.identity().cluster,
      .scratch_directory = directory.path(),
      .find_node = std::bind_front(FindNodeInClusterFile, cluster.path),
      .metrics = [metrics, etcd_metrics] { return metrics->Text() + etcd_metrics->Text(); },
      .quota = [etcd_metrics] { return etcd_metrics->quota(); }};
  if (cluster.etcd_progress_seconds) {
    port_config.progress_interval = *cluster.etcd_progress_seconds * kSecond;
  }
  for (NodeId node = 1; node <= kMaxNodes; ++node) {
    // A node that is not in the file is assumed to use TLS if this node does.
    if (cluster.Find(cluster.Find(node) != nullptr ? node : self)->tls.enabled()) {
      port_config.tls_nodes.insert(node);
    }
  }
  return port_config;
}

}  // namespace

ports::StartFacts MakeStartFacts(const DurableState& durable) {
  return {
      .time = system::WallNow(),
      .incarnation = durable.directory.identity().incarnation,
      .tip = durable.ledger->head().tip,
      .lost_chain = !DescribeLostChain(durable).empty(),
      .repaired = durable.repaired,
      .promised = durable.recovered.head.promised,
      .accepted = durable.recovered.head.accepted,
      .decided = durable.recovered.head.decided,
      .saved_state = durable.start.saved_state,
      .from_checkpoint = durable.start.loaded_checkpoint,
      .replayed = durable.recovered.head.decided - durable.start.saved_state,
      .keys = durable.start.counted_all_keys ? std::optional(durable.start.keys) : std::nullopt};
}

ports::HttpConfig MakeHttpConfig(const config::Cluster& cluster, NodeId self,
                                 std::uint16_t dev_port) {
  ports::HttpConfig port_config;
  port_config.self = self;
  port_config.cluster_name = cluster.name;
  port_config.allow_faults = cluster.allow_faults;
  port_config.has_keys = cluster.has_keys();
  port_config.describe_author = [cluster](const Author& author) {
    return config::AuthorText(cluster, author);
  };
  port_config.sites.resize(kMaxNodes + 1);
  port_config.sites[0] = {"127.0.0.1", dev_port};
  for (const config::NodeAddress& node : cluster.nodes) {
    port_config.sites.at(node.id) = {node.host, node.http_port, node.tls.enabled(), node.http_urls};
  }
  return port_config;
}

std::shared_ptr<EtcdMetrics> MakeEtcdMetrics(std::shared_ptr<const Metrics> native_metrics,
                                             const Hash& cluster) {
  return std::make_shared<EtcdMetrics>(std::move(native_metrics),
                                       std::bind_front(ports::etcd::ComputeMemberId, cluster));
}

std::unique_ptr<ports::ClientPort> AddHttpPorts(
    std::unique_ptr<ports::ClientPort> native_port, const config::Cluster& cluster, NodeId self,
    const DurableState& durable, const ports::StartFacts& start,
    const std::shared_ptr<CertificateMonitor>& certificates,
    const std::shared_ptr<Metrics>& metrics, const std::shared_ptr<EtcdMetrics>& etcd_metrics,
    const NodeOptions& node_options) {
  const storage::DataDirectory& directory = durable.directory;
  const config::NodeAddress& address = *cluster.Find(self);
  const ConnectionLimits limits = ComputeConnectionLimits(address, net::FileLimit());
  const auto warn = [](const std::string& line) { spdlog::warn(line); };
  const std::string listen =
      node_options.dev_listen.empty() ? config::ListenHost(cluster, self) : node_options.dev_listen;
  const bool checks_users = config::HttpChecksUsers(cluster, listen);
  net::http::TlsSource tls;
  if (certificates->has_tls()) {
    tls = [certificates] { return certificates->identity(); };
  }
  std::vector<std::unique_ptr<ports::ClientPort>> client_ports;
  client_ports.push_back(std::move(native_port));
  if (address.http_port != 0) {
    ports::HttpConfig port_config = MakeHttpConfig(cluster, self, node_options.dev_port);
    port_config.metrics = [metrics] { return metrics->Text(); };
    port_config.read_log = node_options.read_log;
    port_config.start = start;
    port_config.tls = tls;
    port_config.listen_host = listen;
    port_config.max_connections = limits.http;
    port_config.checks_users = checks_users;
    client_ports.push_back(std::make_unique<ports::HttpPort>(port_config, warn));
  }
  if (address.etcd_port != 0) {
    ports::etcd::ServerConfig port_config =
        MakeEtcdConfig(cluster, self, directory, metrics, etcd_metrics);
    port_config.extra_ports = node_options.crash_test_ports.value_or(std::vector<std::uint16_t>());
    const auto open = [&](std::uint16_t port) {
      const ports::EtcdPort::ListenOptions endpoint{listen, port,        cluster.has_keys(),
                                                    tls,    limits.etcd, checks_users};
      client_ports.push_back(std::make_unique<ports::EtcdPort>(port_config, endpoint, warn));
    };
    open(address.etcd_port);
    std::ranges::for_each(port_config.extra_ports, open);
  }
  if (cluster.allow_faults && node_options.crash_test_ports) {
    return std::make_unique<Interceptor>(
        std::move(client_ports), durable.machine.get(),
        [ledger = durable.ledger.get()](Slot slot) { return ledger->Read(slot); });
  }
  if (cluster.allow_faults) {
    return std::make_unique<ClientFaults>(std::move(client_ports));
  }
  return client_ports.size() == 1 ? std::move(client_ports.front())
                                  : std::make_unique<ports::ClientPorts>(std::move(client_ports));
}

}  // namespace cairn::node
