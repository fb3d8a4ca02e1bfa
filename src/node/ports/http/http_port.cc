#include "node/ports/http/http_port.h"

#include <memory>
#include <utility>
#include <variant>

#include "node/ports/http/page.h"
#include "node/ports/http/request_context.h"
#include "node/ports/http/routes.h"

namespace cairn::ports {

HttpPort::HttpPort(HttpConfig config, const std::function<void(const std::string&)>& warn)
    : ServerPort({.has_keys = config.has_keys, .warn = warn}),
      config_(std::move(config)),
      origin_policy_{config_.sites, config_.sites.at(config_.self).port},
      feed_(&config_, runner()),
      status_task_(runner(), InternalCaller()) {
  if (has_keys()) {
    auth_.find_caller = [this](const net::http::Request& request) {
      return Authenticate(request, request.token);
    };
    config_.describe_author = [this, from_file = config_.describe_author](const Author& author) {
      const std::string name = callers()->NameOf(author);
      return name.empty() ? from_file(author) : name;
    };
    // Health checks, metrics and the files of the page contain no secrets.
    auth_.is_public = [](const net::http::Request& request) {
      return IsMonitoringRequest(request) || FindPageFile(request.path) != nullptr;
    };
  }
  const std::string& listen = config_.listen_host;
  Listen({.host = listen.empty() ? origin_policy_.sites.at(config_.self).host : listen,
          .port = origin_policy_.port,
          .handler = [this](const net::http::ExchangePtr& exchange) { Serve(exchange); },
          .refusal_reply = UsageError,
          .warn = warn,
          .tls = config_.tls,
          .checks_users = config_.checks_users,
          .max_connections = config_.max_connections});
}

HttpPort::~HttpPort() {
  loop().Post([this] { feed_.DisconnectAll(); });  // Otherwise Close would wait for the viewers.
  Close();
}

void HttpPort::SetCallers(const access::CallerTablePtr& callers) {
  const bool is_new = callers != this->callers();
  ServerPort::SetCallers(callers);
  if (is_new && has_keys()) {
    loop().Post([this] { feed_.DisconnectAll(); });  // Viewers that still have access reconnect.
  }
}

void HttpPort::SetFacts(const NodeFacts& facts) {
  ServerPort::SetFacts(facts);
  if (std::exchange(members_at_, facts.members_at) != facts.members_at) {
    loop().Post([this] { RefreshSites(); });
  }
}

void HttpPort::RefreshSites() {
  retry_timer_.Cancel();
  status_task_.Stop();
  status_call_.emplace(api::StatusCall{}, ops::Timeouts{.timeout = 2 * kSecond});
  status_task_.Run(&*status_call_, [this](Task::Event /*event*/) { OnStatusReply(); });
}

void HttpPort::OnStatusReply() {
  if (const auto* const report = std::get_if<api::StatusReport>(&status_call_->reply())) {
    config_.table_sites = SitesOfMembers(report->members.table, config_);
    origin_policy_.sites = AllSites(config_);
  } else {
    retry_timer_ = loop().After(kSecond, [this] { RefreshSites(); });
  }
}

void HttpPort::Serve(const net::http::ExchangePtr& exchange) {
  CallerPtr caller;
  if (auto reply = ScreenRequest(exchange->request(), origin_policy_, auth_, &caller)) {
    exchange->Send(*std::move(reply));
    return;
  }
  ServeRoute(
      *std::make_shared<RequestContext>(exchange, std::move(caller), &config_, runner(), &feed_));
}

}  // namespace cairn::ports
