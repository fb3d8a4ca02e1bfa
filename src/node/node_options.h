#pragma once
// Derives the options of a node's replica and ports from the cluster file, at startup.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "config/cluster.h"
#include "core/replica/options.h"
#include "net/peers/peer_network.h"
#include "node/durable_state.h"
#include "node/ports/http/http_config.h"
#include "node/ports/native/native_port.h"

namespace cairn::node {

/// The options and callbacks that a node gets from its process, besides the cluster file.
struct NodeOptions {
  /// Returns the newest log lines, for the web page. Must be thread-safe.
  std::function<std::vector<ports::LogLine>(std::uint64_t after)> read_log = [](std::uint64_t) {
    return std::vector<ports::LogLine>();
  };
  /// Gets the node's status in each tick, for the fields of log lines.
  std::function<void(const api::ReplicaStatus&)> on_status = [](const api::ReplicaStatus&) {};
  std::uint16_t dev_port = 0;   ///< The port of `cairn dev`'s web page, or 0.
  std::string dev_listen = {};  ///< The host that `cairn dev --listen` gives the HTTP ports.
  /// Set only under `cairn crashtest`: the etcd ports to open besides the cluster file's.
  std::optional<std::vector<std::uint16_t>> crash_test_ports = std::nullopt;
  /// The minimum bytes of blocks between checkpoints; 0 means the default.
  std::uint64_t checkpoint_bytes = 0;
  std::string archive = {};  ///< The folder for pruned blocks, or empty.
};

[[nodiscard]] replica::Options MakeReplicaOptions(const config::Cluster& cluster,
                                                  const DurableState& durable,
                                                  const NodeOptions& node_options);
/// The next two functions use only the cluster file, and not the chain's members.
[[nodiscard]] net::PeerNetworkOptions MakePeerOptions(const config::Cluster& cluster,
                                                      const storage::Identity& identity);
[[nodiscard]] ports::NativePortOptions MakeNativePortOptions(const config::Cluster& cluster,
                                                             const storage::Identity& identity);
/// Returns the file's clients, and the nodes of the file and of `members`.
[[nodiscard]] access::FileAccess MakeFileAccess(const config::Cluster& cluster,
                                                const Members& members);
/// Returns the callers of a node that has no state yet, and so can't know the users.
[[nodiscard]] access::CallerTablePtr MakeStartupCallers(const config::Cluster& cluster,
                                                        const Members& members = {});

}  // namespace cairn::node
