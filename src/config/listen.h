#pragma once
// Decides where a node listens. The cluster file gives the host by which others reach the node.
// `--listen` overrides the bind address, for NAT or for a name that resolves differently locally.

#include <string>

#include "config/cluster.h"

namespace cairn::config {

/// Returns true if `host` is not a loopback address and the node lacks a key or a certificate.
[[nodiscard]] bool IsUnprotected(const NodeAddress& node, const std::string& host);

/// Returns kUsage if `listen` is not an address, or breaks the rules that the cluster file applies
/// to non-loopback hosts. An empty value is always allowed.
[[nodiscard]] Status CheckListen(const Cluster& cluster, NodeId self, const std::string& listen);

/// Returns true if `client_port` and `peer_port` accept connections without a key.
[[nodiscard]] bool AcceptsPlainLinks(const Cluster& cluster);

/// Returns true if an HTTP or etcd port at `listen` serves only this process's user and root. Empty
/// means loopback. `cairn dev --listen` opens these ports to other machines on purpose.
[[nodiscard]] bool HttpChecksUsers(const Cluster& cluster, const std::string& listen);

/// Returns the name or address to which node `self` binds its ports.
[[nodiscard]] std::string ListenHost(const Cluster& cluster, NodeId self);

}  // namespace cairn::config
