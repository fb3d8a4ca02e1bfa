#pragma once
// The HTTP server of `cairn dev`. It serves the web page, the commands behind its buttons, the disk
// contents of stopped nodes, and the relay to the nodes (dev_relay.h).

#include <filesystem>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "cli/dev/dev_relay.h"
#include "cli/dev/dev_site.h"
#include "net/http/server.h"
#include "node/door/http/guard.h"

namespace cairn::cli {

/// A parsed command such as "start 3". Returns a message for the user, which may be empty.
using DevOrder = std::function<Result<std::string>()>;

/// Must live until the process exits, because its threads are detached.
class DevPage {
 public:
  /// Returns null for an unknown command.
  using FindOrder = std::function<DevOrder(const std::string& line)>;

  DevPage(const DevSite* site, FindOrder find, const std::function<void(const std::string&)>& warn);

 private:
  void Serve(const net::http::ExchangePtr& exchange);
  void ServeDisk(const net::http::ExchangePtr& exchange);

  const DevSite* const site_;
  const FindOrder find_;
  const door::TokenRule tokens_;
  config::Cluster file_;  // The last valid version of the cluster file.
  // The requests that are waiting for a read of each node's directory. They share one read.
  std::map<NodeId, std::vector<net::http::ExchangePtr>> readers_;
  // For each node, the directory's modification time before the last read, and that read's reply.
  std::map<NodeId, std::pair<std::filesystem::file_time_type, net::http::Reply>> replies_;
  net::http::Loop loop_;
  DevRelay relay_{&loop_};
  net::http::Server server_;
};

}  // namespace cairn::cli
