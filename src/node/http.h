#pragma once
// How a node opens its doors for HTTP: its own, and that for clients of etcd.

#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "api/status_report.h"
#include "config/cluster.h"
#include "node/door/door.h"
#include "node/door/http/node_facts.h"
#include "node/durable_state.h"
#include "node/health/certificate_watch.h"
#include "node/observe/etcd_metrics.h"
#include "node/observe/metrics.h"

namespace cairn::node {

/// What the process around a node lends it.
struct Surroundings {
  /// The newest lines of the log, for the page (node/door/http/node_facts.h). Any thread may call it.
  std::function<std::vector<door::LogLine>(std::uint64_t after)> log = [](std::uint64_t) {
    return std::vector<door::LogLine>();
  };
  /// The node's state, a hundred times a second, for the fields of the log.
  std::function<void(const api::ReplicaStatus&)> changed = [](const api::ReplicaStatus&) {};
  std::uint16_t dev_port = 0;   ///< Where `cairn dev` serves the page; 0: it does not run.
  std::string dev_listen = {};  ///< Where `cairn dev --listen` opens the HTTP and etcd ports.
  /// Set if `cairn crashtest` has started the node: its etcd ports besides that of the cluster file.
  std::optional<std::vector<std::uint16_t>> crash_test_ports = std::nullopt;
  std::uint64_t checkpoint_bytes =
      0;                     ///< The least bytes of blocks between checkpoints; 0: the default.
  std::string archive = {};  ///< The folder for pruned blocks (checkpoints/archive.h); empty: none.
};

/// What the cluster file says, without the functions. `self`: 0 for `cairn dev`.
[[nodiscard]] door::HttpFacts FactsOf(const config::Cluster& cluster, NodeId self,
                                      std::uint16_t dev_port);

/// `cluster`: the hash of the genesis block.
[[nodiscard]] std::shared_ptr<EtcdMetrics> MakeEtcdMetrics(std::shared_ptr<const Metrics> own,
                                                           const Hash& cluster);

[[nodiscard]] door::StartFacts StartFactsOf(const DurableState& memory);

/// Returns all doors of the node as one: the given one, and those whose ports are in the cluster file.
/// The result is a ClientFaults if the cluster allows faults.
[[nodiscard]] std::unique_ptr<door::Door> AddHttpDoors(
    std::unique_ptr<door::Door> door, const config::Cluster& cluster, NodeId self,
    const DurableState& memory, const door::StartFacts& start,
    const std::shared_ptr<CertificateWatch>& certificates, const std::shared_ptr<Metrics>& metrics,
    const std::shared_ptr<EtcdMetrics>& of_etcd, const Surroundings& surroundings);

}  // namespace cairn::node
