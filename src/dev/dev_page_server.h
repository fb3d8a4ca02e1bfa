#pragma once
// The HTTP server of `cairn dev`. It serves the web page, the commands behind its buttons, the disk
// contents of stopped nodes, and the relay to the nodes (dev_relay.h).

#include <filesystem>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "dev/dev_power.h"
#include "dev/dev_relay.h"
#include "dev/dev_setup.h"
#include "net/http/server.h"
#include "node/ports/http/access_control.h"

namespace cairn::dev {

/// A parsed command such as "start 3". Returns a message for the user, which may be empty.
using DevAction = std::function<Result<std::string>()>;

/// Must live until the process exits, because its threads are detached.
class DevPageServer {
 public:
  /// Returns null for an unknown command.
  using ActionParser = std::function<DevAction(const std::string& line)>;

  DevPageServer(const DevSetup* setup, DevPower* power, ActionParser parse_action,
                const std::function<void(const std::string&)>& warn);

 private:
  /// The modification time of a node's directory, and what a power cut has discarded there.
  using DiskVersion = std::pair<std::filesystem::file_time_type, std::string>;

  void Serve(const net::http::ExchangePtr& exchange);
  void ServeDisk(const net::http::ExchangePtr& exchange);

  const DevSetup* const setup_;
  DevPower* const power_;
  const ActionParser parse_action_;
  const ports::Authenticator tokens_;
  config::Cluster file_;  // The last valid version of the cluster file.
  // The requests that are waiting for a read of each node's directory. They share one read.
  std::map<NodeId, std::vector<net::http::ExchangePtr>> disk_waiters_;
  // For each node, the directory's version before the last read, and that read's reply.
  std::map<NodeId, std::pair<DiskVersion, net::http::Reply>> disk_cache_;
  net::http::Loop loop_;
  DevRelay relay_{&loop_};
  net::http::Server server_;
};

}  // namespace cairn::dev
