#pragma once
// Opens a node's HTTP port and etcd port, and builds their settings from the cluster file.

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

/// The options and callbacks that a node gets from its process, besides the cluster file.
struct Surroundings {
  /// Returns the newest log lines, for the web page. Must be thread-safe.
  std::function<std::vector<door::LogLine>(std::uint64_t after)> log = [](std::uint64_t) {
    return std::vector<door::LogLine>();
  };
  /// Gets the node's status in each tick, for the fields of log lines.
  std::function<void(const api::ReplicaStatus&)> changed = [](const api::ReplicaStatus&) {};
  std::uint16_t dev_port = 0;   ///< The port of `cairn dev`'s web page, or 0.
  std::string dev_listen = {};  ///< The host that `cairn dev --listen` gives the HTTP ports.
  /// Set only under `cairn crashtest`: the etcd ports to open besides the cluster file's.
  std::optional<std::vector<std::uint16_t>> crash_test_ports = std::nullopt;
  /// The minimum bytes of blocks between checkpoints; 0 means the default.
  std::uint64_t checkpoint_bytes = 0;
  std::string archive = {};  ///< The folder for pruned blocks, or empty.
};

/// Fills in the fields that come from the cluster file. `self` is 0 for `cairn dev`.
[[nodiscard]] door::HttpFacts FactsOf(const config::Cluster& cluster, NodeId self,
                                      std::uint16_t dev_port);

/// `cluster` is the hash of the genesis block.
[[nodiscard]] std::shared_ptr<EtcdMetrics> MakeEtcdMetrics(std::shared_ptr<const Metrics> own,
                                                           const Hash& cluster);

[[nodiscard]] door::StartFacts StartFactsOf(const DurableState& memory);

/// Opens the HTTP and etcd ports that the cluster file lists, and returns them combined with
/// `native_port`. If the cluster allows faults, the result is a ClientFaults.
[[nodiscard]] std::unique_ptr<door::Door> AddHttpDoors(
    std::unique_ptr<door::Door> door, const config::Cluster& cluster, NodeId self,
    const DurableState& memory, const door::StartFacts& start,
    const std::shared_ptr<CertificateWatch>& certificates, const std::shared_ptr<Metrics>& metrics,
    const std::shared_ptr<EtcdMetrics>& of_etcd, const Surroundings& surroundings);

}  // namespace cairn::node
