#pragma once
// HttpPort serves health checks, metrics, the JSON API (routes.h) and the web page.

#include <functional>
#include <optional>
#include <string>

#include "api/ops/call.h"
#include "node/ports/http/access_control.h"
#include "node/ports/http/event_feed.h"
#include "node/ports/http/http_config.h"
#include "node/ports/server_port.h"

namespace cairn::ports {

class HttpPort final : public ServerPort {
 public:
  /// Listens at `config.sites[config.self]`. `warn` writes a line to the log.
  HttpPort(HttpConfig config, const std::function<void(const std::string&)>& warn);
  ~HttpPort() override;
  HttpPort(const HttpPort&) = delete;
  HttpPort& operator=(const HttpPort&) = delete;

  void SetCallers(const access::CallerTablePtr& callers) override;
  void SetFacts(const NodeFacts& facts) override;

 private:
  void Serve(const net::http::ExchangePtr& exchange);
  /// Updates the sites from the node's member table, and retries until the node answers. The page
  /// then finds a node that the cluster file lacks, and that node's page may call this server.
  void RefreshSites();
  void OnStatusReply();

  Slot members_at_ = 0;  // For the node's thread. The other members are for the loop's thread.
  HttpConfig config_;
  OriginPolicy origin_policy_;
  Authenticator auth_;
  EventFeed feed_;
  std::optional<ops::Call> status_call_;
  Task status_task_;
  net::http::Loop::Timer retry_timer_;
};

}  // namespace cairn::ports
