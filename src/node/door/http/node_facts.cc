#include "node/door/http/node_facts.h"

#include <utility>

#include "api/json/status_json.h"
#include "base/common/roster.h"

namespace cairn::door {
namespace {

const HttpAddress& SiteAt(const std::vector<HttpAddress>& sites, std::size_t id) {
  static const HttpAddress none;
  return id < sites.size() ? sites[id] : none;
}

text::Json SiteUrlJson(const HttpAddress& site) {
  return site.port == 0 ? text::Json(nullptr) : text::Json(OriginsOf({site}).front());
}

}  // namespace

std::vector<HttpAddress> SitesOf(const Members& table, const HttpFacts& facts) {
  std::vector<HttpAddress> sites(kMaxNodes + 1);
  for (const Member& member : table.all) {
    const HttpAddress& listed = SiteAt(facts.sites, member.id);
    const bool tls = (listed.port != 0 ? listed : SiteAt(facts.sites, facts.self)).tls;
    if (member.id < sites.size()) {
      sites[member.id] = {member.address.host, member.address.http_port, tls};
    }
  }
  return sites;
}

std::vector<HttpAddress> AllSites(const HttpFacts& facts) {
  std::vector<HttpAddress> sites = facts.sites;
  for (std::size_t id = 0; id < facts.table_sites.size(); ++id) {
    if (SiteUrlJson(facts.table_sites[id]) != SiteUrlJson(SiteAt(facts.sites, id))) {
      sites.push_back(facts.table_sites[id]);
    }
  }
  return sites;
}

text::Json StartJson(const StartFacts& start) {
  return {{"time", start.time},
          {"incarnation", FormatIncarnation(start.incarnation)},
          {"tip", start.tip},
          {"lost_chain", start.lost_chain},
          {"repaired", start.repaired},
          {"promised", json::BallotJson(start.promised)},
          {"accepted", json::BallotJson(start.accepted)},
          {"decided", start.decided},
          {"saved_state", start.saved_state},
          {"replayed", start.replayed},
          {"keys", start.keys ? text::Json(*start.keys) : text::Json(nullptr)}};
}

text::Json LogJson(const LogLine& line) {
  return {{"number", line.number}, {"time", line.time}, {"level", line.level}, {"text", line.text}};
}

text::Json ClusterJson(const HttpFacts& facts) {
  text::Json json{{"name", facts.cluster_name},
                  {"self", facts.self},
                  {"allow_faults", facts.allow_faults},
                  {"dev", SiteUrlJson(SiteAt(facts.sites, 0))},
                  {"nodes", text::Json::array()}};
  for (std::size_t id = 1; id <= kMaxNodes; ++id) {
    const HttpAddress& listed = SiteAt(facts.sites, id);
    const HttpAddress& chained = SiteAt(facts.table_sites, id);
    if (listed.host.empty() && chained.host.empty()) {
      continue;  // There is no such node.
    }
    const text::Json url = SiteUrlJson(listed.port != 0 ? listed : chained);
    text::Json node{{"id", id}, {"url", url}, {"proxy_urls", listed.urls}};
    if (chained.port != 0 && SiteUrlJson(chained) != url) {
      node["table_url"] = SiteUrlJson(chained);
    }
    json["nodes"].push_back(std::move(node));
  }
  return json;
}

}  // namespace cairn::door
