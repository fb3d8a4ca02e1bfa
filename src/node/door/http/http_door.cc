#include "node/door/http/http_door.h"

#include <memory>
#include <utility>
#include <variant>

#include "node/door/http/errand.h"
#include "node/door/http/page.h"
#include "node/door/http/routes.h"

namespace cairn::door {

HttpDoor::HttpDoor(HttpFacts facts, const std::function<void(const std::string&)>& warn)
    : ServerDoor({.has_keys = facts.has_keys, .warn = warn}),
      http_facts_(std::move(facts)),
      realm_{http_facts_.sites, http_facts_.sites.at(http_facts_.self).port},
      feed_(&http_facts_, runner()),
      status_task_(runner(), ThisProgram()) {
  if (has_keys()) {
    tokens_.who_has = [this](const std::string& token) { return WhoHasLogin(token); };
    tokens_.who_shows = [this](const net::http::Request& request) { return WhoShows(request); };
    // Health checks, metrics and the files of the page contain no secrets.
    tokens_.is_open = [](const net::http::Request& request) {
      return IsForMachines(request) || FindPageFile(request.path) != nullptr;
    };
  }
  const std::string& listen = http_facts_.listen;
  Listen({.host = listen.empty() ? realm_.sites.at(http_facts_.self).host : listen,
          .port = realm_.port,
          .serve = [this](const net::http::ExchangePtr& exchange) { Serve(exchange); },
          .refusal = UsageError,
          .warn = warn,
          .tls = http_facts_.tls,
          .checks_users = http_facts_.checks_users,
          .most_connections = http_facts_.most_connections});
}

HttpDoor::~HttpDoor() {
  loop().Post([this] { feed_.SendAway(); });  // Otherwise Close would wait for the viewers.
  Close();
}

void HttpDoor::SetCallers(Callers callers, bool plain_links) {
  ServerDoor::SetCallers(std::move(callers), plain_links);
  loop().Post([this] { feed_.SendAway(); });  // Viewers that still have access reconnect.
}

void HttpDoor::SetFacts(const NodeFacts& facts) {
  ServerDoor::SetFacts(facts);
  if (std::exchange(members_at_, facts.members_at) != facts.members_at) {
    loop().Post([this] { RefreshSites(); });
  }
}

void HttpDoor::RefreshSites() {
  retry_timer_.Cancel();
  status_task_.Stop();
  status_call_.emplace(api::StatusCall{}, ops::Terms{.patience = 2 * kSecond});
  status_task_.Run(&*status_call_, [this](Task::Event /*event*/) { OnStatusReply(); });
}

void HttpDoor::OnStatusReply() {
  if (const auto* const report = std::get_if<api::StatusReport>(&status_call_->reply())) {
    http_facts_.table_sites = SitesOf(report->members.table, http_facts_);
    realm_.sites = AllSites(http_facts_);
  } else {
    retry_timer_ = loop().After(kSecond, [this] { RefreshSites(); });
  }
}

void HttpDoor::Serve(const net::http::ExchangePtr& exchange) {
  CallerPtr caller;
  if (auto reply = Intercept(exchange->request(), realm_, tokens_, &caller)) {
    exchange->Send(*std::move(reply));
    return;
  }
  ServeRoute(
      *std::make_shared<Errand>(exchange, std::move(caller), &http_facts_, runner(), &feed_));
}

}  // namespace cairn::door
