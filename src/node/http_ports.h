#pragma once
// Opens a node's HTTP port and etcd port, and builds their settings from the cluster file.

#include <cstdint>
#include <memory>

#include "config/cluster.h"
#include "node/durable_state.h"
#include "node/health/certificate_monitor.h"
#include "node/node_options.h"
#include "node/observe/etcd_metrics.h"
#include "node/observe/metrics.h"
#include "node/ports/client_port.h"
#include "node/ports/http/http_config.h"

namespace cairn::node {

/// Fills in the fields that come from the cluster file. `self` is 0 for `cairn dev`.
[[nodiscard]] ports::HttpConfig MakeHttpConfig(const config::Cluster& cluster, NodeId self,
                                               std::uint16_t dev_port);

/// `cluster` is the hash of the genesis block.
[[nodiscard]] std::shared_ptr<EtcdMetrics> MakeEtcdMetrics(
    std::shared_ptr<const Metrics> native_metrics, const Hash& cluster);

[[nodiscard]] ports::StartFacts MakeStartFacts(const DurableState& durable);

/// Opens the HTTP and etcd ports that the cluster file lists, and returns them combined with
/// `native_port`. If the cluster allows faults, the result is a ClientFaults.
[[nodiscard]] std::unique_ptr<ports::ClientPort> AddHttpPorts(
    std::unique_ptr<ports::ClientPort> native_port, const config::Cluster& cluster, NodeId self,
    const DurableState& durable, const ports::StartFacts& start,
    const std::shared_ptr<CertificateMonitor>& certificates,
    const std::shared_ptr<Metrics>& metrics, const std::shared_ptr<EtcdMetrics>& etcd_metrics,
    const NodeOptions& node_options);

}  // namespace cairn::node
