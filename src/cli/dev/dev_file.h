#pragma once
// The cluster file of `cairn dev`. A file that it has written says so in its first line, and only such a
// file is written again when a node comes or goes.

#include <string>
#include <vector>

#include "common/status.h"
#include "config/cluster.h"

namespace cairn::cli {

/// The cluster file of the folder, which is made with so many nodes if there is none. Its cluster is that of
/// data/cluster.toml if it has five nodes, so that `cairn put` finds it without a flag.
[[nodiscard]] Result<config::Cluster> FindOrMakeDevFile(const std::string& directory, NodeId nodes);

/// Usage, with what to do instead, unless `cairn dev` has written the file.
[[nodiscard]] Status CheckIsDevFile(const config::Cluster& file);

/// Replaces the file in one step by one with its settings, its clients and its nodes, and this key.
[[nodiscard]] Status RewriteDevFile(const config::Cluster& file, const std::string& cluster_key);

/// The file with each free id at the ports that a new file would give it. No node is added if the file has
/// other ports than a new one.
[[nodiscard]] config::Cluster WithPlannedNodes(config::Cluster file);

/// Where that node is to run, without a key: as the file has it, or as planned, or else at free ports.
[[nodiscard]] Result<config::NodeAddress> PlaceDevNode(const config::Cluster& file, NodeId node);

}  // namespace cairn::cli
