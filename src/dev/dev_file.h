#pragma once
// Creates and updates the cluster file of `cairn dev`. A generated file has a marker in its first
// line, and only such a file is rewritten when nodes or ports change.

#include <string>
#include <vector>

#include "base/common/status.h"
#include "config/cluster.h"
#include "config/running_dev.h"
#include "dev/reserved_ports.h"

namespace cairn::dev {

/// Returns the node's loopback address with the default ports, which data/cluster.toml also uses.
[[nodiscard]] config::NodeAddress DefaultNodeAddress(NodeId node);
/// Replaces each nonzero port of the node by a newly reserved free port.
Status ChooseFreePorts(config::NodeAddress* node, ReservedPorts* ports);

/// Loads the cluster file, and reserves its ports. A missing file is created with `nodes` nodes, at
/// the default ports unless `free_ports` is set or one is taken. A generated file without a cluster
/// key moves to free ports if another `cairn dev` has claimed one of its ports. For any other
/// existing file, returns kUsage if so many client ports are in use that no majority could start.
[[nodiscard]] Result<config::Cluster> LoadOrCreateDevFile(const std::string& path, NodeId nodes,
                                                          bool free_ports, ReservedPorts* ports,
                                                          config::DevRegistration* registration);

/// Returns kUsage unless `cairn dev` generated the file.
[[nodiscard]] Status CheckIsDevFile(const config::Cluster& file);

/// Atomically rewrites `file.path` with the settings, clients and nodes of `file`, and this key.
[[nodiscard]] Status RewriteDevFile(const config::Cluster& file, const std::string& cluster_key);

/// Returns the node's address, without a key. A node that the file lacks gets the default ports if
/// all other nodes use theirs, and free ports otherwise.
[[nodiscard]] Result<config::NodeAddress> ChooseDevNodeAddress(const config::Cluster& file,
                                                               NodeId node, ReservedPorts* ports);

}  // namespace cairn::dev
