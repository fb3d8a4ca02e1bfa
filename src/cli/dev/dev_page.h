#pragma once
// The HTTP port of `cairn dev`: the page, the commands of its buttons, the disks of stopped nodes, and the relay.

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

using DevOrder = std::function<Result<std::string>()>;

/// It must live until the process ends, because its threads are detached.
class DevPage {
 public:
  /// Returns the work for a line such as "start 3", or null for an unknown command.
  using FindOrder = std::function<DevOrder(const std::string& line)>;

  DevPage(const DevSite* site, FindOrder find, const std::function<void(const std::string&)>& warn);

 private:
  void Serve(const net::http::ExchangePtr& exchange);
  void ServeDisk(const net::http::ExchangePtr& exchange);

  const DevSite* const site_;
  const FindOrder find_;
  const door::TokenRule tokens_;
  config::Cluster file_;  // The cluster file when it was last valid.
  // The requests that wait for a node's directory. They share one read.
  std::map<NodeId, std::vector<net::http::ExchangePtr>> readers_;
  // The last reply for each node, and the time of the last change to its directory before that read.
  std::map<NodeId, std::pair<std::filesystem::file_time_type, net::http::Reply>> replies_;
  net::http::Loop loop_;
  DevRelay relay_{&loop_};
  net::http::Server server_;
};

}  // namespace cairn::cli
