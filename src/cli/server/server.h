#pragma once
// `cairn server ID`: starts a node from the command line, and ends it cleanly.

#include <string>

#include "base/common/types.h"
#include "base/common/version.h"
#include "cli/server/log.h"

namespace cairn::cli {

struct ServerCommand {
  NodeId id = 0;
  std::string config;    ///< Empty: the file that config::FindClusterFile finds.
  std::string data;      ///< Empty: nodeID next to the cluster file.
  std::string key = {};  ///< The node's key file; empty: keys/nodeID.key next to the cluster file.
  std::string trace = {};  ///< Kinds of events to log, as with `trace on`; empty: none.
  LogStyle log = {};
  std::string listen = {};  ///< The address of its ports; empty: its host in the cluster file.
  ClusterVersion cluster_version = kFloorVersion;  ///< A lower one only causes a warning.
  std::uint64_t checkpoint_bytes =
      0;                     ///< The least bytes of blocks between checkpoints; 0: the default.
  std::string archive = {};  ///< The folder for pruned blocks; empty: none.
};

/// The variable by which `cairn dev` tells its nodes the port of its page.
inline constexpr char kDevPort[] = "CAIRN_DEV_PORT";
/// The variable by which it passes on its --listen, which applies to their HTTP and etcd ports.
inline constexpr char kDevListen[] = "CAIRN_DEV_LISTEN";
/// The variable by which `cairn crashtest` makes its node record the calls of clients from the start.
/// Its value lists further etcd ports, with spaces between them.
inline constexpr char kCrashTestNode[] = "CAIRN_DEV_CRASHTEST";

/// Serves until SIGTERM, SIGINT or the console's `e`. The end of standard input ends only the
/// console. Returns the exit code; an error is printed as one sentence on standard error.
[[nodiscard]] int RunServer(const ServerCommand& command);

}  // namespace cairn::cli
