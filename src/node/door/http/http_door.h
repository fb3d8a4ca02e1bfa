#pragma once
// HttpPort serves health checks, metrics, the JSON API (routes.h) and the web page.

#include <functional>
#include <optional>
#include <string>

#include "api/ops/call.h"
#include "node/door/http/feed.h"
#include "node/door/http/guard.h"
#include "node/door/http/node_facts.h"
#include "node/door/server_door.h"

namespace cairn::door {

class HttpDoor final : public ServerDoor {
 public:
  /// Listens at `config.sites[config.self]`. `warn` writes a line to the log.
  HttpDoor(HttpFacts facts, const std::function<void(const std::string&)>& warn);
  ~HttpDoor() override;
  HttpDoor(const HttpDoor&) = delete;
  HttpDoor& operator=(const HttpDoor&) = delete;

  void SetCallers(Callers callers, bool plain_links) override;
  void SetFacts(const NodeFacts& facts) override;

 private:
  void Serve(const net::http::ExchangePtr& exchange);
  /// Updates the sites from the node's member table, and retries until the node answers. The page
  /// then finds a node that the cluster file lacks, and that node's page may call this server.
  void RefreshSites();
  void OnStatusReply();

  Slot members_at_ = 0;  // For the node's thread. The other members are for the loop's thread.
  HttpFacts http_facts_;
  HttpRealm realm_;
  TokenRule tokens_;
  Feed feed_;
  std::optional<ops::Call> status_call_;
  Task status_task_;
  net::http::Loop::Timer retry_timer_;
};

}  // namespace cairn::door
