#pragma once
// `cairn server ID`: runs a node as a process, with its signals, console, log and clean shutdown.

#include <string>

#include "base/common/types.h"
#include "base/common/version.h"
#include "cli/server/log.h"

namespace cairn::cli {

struct ServerArgs {
  NodeId id = 0;
  std::string config;      ///< Defaults to the file that config::FindClusterFile finds.
  std::string data;        ///< Defaults to nodeID next to the cluster file.
  std::string key = {};    ///< The key file; defaults to keys/nodeID.key next to the cluster file.
  std::string trace = {};  ///< The kinds of events to log, as with `trace on`; empty means none.
  LogStyle log = {};
  std::string listen = {};  ///< The bind address; defaults to the host in the cluster file.
  ClusterVersion cluster_version = kNewestVersion;  ///< A lower value only causes a warning.
  /// The minimum bytes of blocks between checkpoints; 0 selects the default.
  std::uint64_t checkpoint_bytes = 0;
  std::string archive = {};  ///< The directory for pruned blocks; empty means none.
};

/// Serves until SIGTERM, SIGINT or the console command `e`, and returns the exit code. The end of
/// standard input closes only the console. Errors are printed on standard error.
[[nodiscard]] int RunServer(const ServerArgs& args);

}  // namespace cairn::cli
