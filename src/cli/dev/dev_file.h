#pragma once
// The cluster file of `cairn dev`. A file that it has written says so in its first line, and only such a
// file is written again when nodes or ports change.

#include <string>
#include <vector>

#include "base/common/status.h"
#include "cli/dev/held_ports.h"
#include "config/cluster.h"
#include "config/running_dev.h"

namespace cairn::cli {

/// The node on loopback, at the ports that data/cluster.toml gives it.
[[nodiscard]] config::NodeAddress PlannedNode(NodeId node);
/// Replaces each port that the node has by a free one.
Status ChooseFreePorts(config::NodeAddress* node, HeldPorts* ports);

/// The cluster file at the path, whose ports are held from now on. If there is none, it is made with so many
/// nodes, at the planned ports if all are free. An existing file gets free ports if another `cairn dev` has
/// one of its own and the file may be rewritten. Otherwise returns Usage if another cluster runs at its ports.
[[nodiscard]] Result<config::Cluster> FindOrMakeDevFile(const std::string& path, NodeId nodes,
                                                        bool free_ports, HeldPorts* ports,
                                                        config::DevPresence* presence);

/// Usage, with what to do instead, unless `cairn dev` has written the file.
[[nodiscard]] Status CheckIsDevFile(const config::Cluster& file);

/// Replaces the file in one step by one with its settings, its clients and its nodes, and this key.
[[nodiscard]] Status RewriteDevFile(const config::Cluster& file, const std::string& cluster_key);

/// Where that node is to run, without a key: as the file has it, or as planned, or else at free ports.
[[nodiscard]] Result<config::NodeAddress> PlaceDevNode(const config::Cluster& file, NodeId node,
                                                       HeldPorts* ports);

}  // namespace cairn::cli
