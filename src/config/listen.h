#pragma once
// Where a node listens. The cluster file says by which host others reach it; behind NAT, or where that
// name means another address on its own machine, `--listen` names the address of its ports.

#include <string>

#include "config/cluster.h"

namespace cairn::config {

/// Returns true if `host` is beyond loopback, and the node lacks a key or a certificate.
[[nodiscard]] bool IsUnprotected(const NodeAddress& node, const std::string& host);

/// Usage if `listen` is no address, or if the cluster file does not allow a node there: the rules for a
/// host beyond loopback hold for it, too. Empty is always allowed.
[[nodiscard]] Status CheckListen(const Cluster& cluster, NodeId self, const std::string& listen);

/// Whether the cluster accepts connections that have no key, at `client_port` and `peer_port`.
[[nodiscard]] bool AcceptsPlainLinks(const Cluster& cluster);

/// Whether an HTTP or etcd port at `listen` serves only the process's user and root. Empty means loopback.
/// `cairn dev --listen` opens these ports to other machines on purpose.
[[nodiscard]] bool HttpChecksUsers(const Cluster& cluster, const std::string& listen);

/// The name or address at which node `self` opens its ports.
[[nodiscard]] std::string ListenHost(const Cluster& cluster, NodeId self);

}  // namespace cairn::config
