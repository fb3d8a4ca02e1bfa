#pragma once
// Opens a node's HTTP port and etcd port, and builds their settings from the cluster file.

#include <cstdint>
#include <memory>

#include "config/cluster.h"
#include "node/door/door.h"
#include "node/door/http/node_facts.h"
#include "node/durable_state.h"
#include "node/health/certificate_watch.h"
#include "node/observe/etcd_metrics.h"
#include "node/observe/metrics.h"
#include "node/settings.h"

namespace cairn::node {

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
