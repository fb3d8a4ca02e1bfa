#include "node/ports/http/http_config.h"

#include <utility>

#include "api/json/status_json.h"
#include "base/common/roster.h"

namespace cairn::ports {
namespace {

const HttpAddress& SiteAt(const std::vector<HttpAddress>& sites, std::size_t id) {
  static const HttpAddress none;
  return id < sites.size() ? sites[id] : none;
}

text::Json SiteUrlJson(const HttpAddress& site) {
  return site.port == 0 ? text::Json(nullptr) : text::Json(OriginsOf({site}).front());
}

}  // namespace

std::vector<HttpAddress> SitesOfMembers(const Members& table, const HttpConfig& config) {
  std::vector<HttpAddress> sites(kMaxNodes + 1);
  for (const Member& member : table.entries) {
    const HttpAddress& in_file = SiteAt(config.sites, member.id);
    const bool tls = (in_file.port != 0 ? in_file : SiteAt(config.sites, config.self)).tls;
    if (member.id < sites.size()) {
      sites[member.id] = {member.address.host, member.address.http_port, tls};
    }
  }
  return sites;
}

std::vector<HttpAddress> AllSites(const HttpConfig& config) {
  std::vector<HttpAddress> sites = config.sites;
  for (std::size_t id = 0; id < config.table_sites.size(); ++id) {
    if (SiteUrlJson(config.table_sites[id]) != SiteUrlJson(SiteAt(config.sites, id))) {
      sites.push_back(config.table_sites[id]);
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
          {"from_checkpoint", start.from_checkpoint},
          {"replayed", start.replayed},
          {"keys", start.keys ? text::Json(*start.keys) : text::Json(nullptr)}};
}

text::Json LogJson(const LogLine& line) {
  return {{"number", line.number}, {"time", line.time}, {"level", line.level}, {"text", line.text}};
}

text::Json ClusterJson(const HttpConfig& config) {
  text::Json json{{"name", config.cluster_name},
                  {"self", config.self},
                  {"allow_faults", config.allow_faults},
                  {"dev", SiteUrlJson(SiteAt(config.sites, 0))},
                  {"nodes", text::Json::array()}};
  for (std::size_t id = 1; id <= kMaxNodes; ++id) {
    const HttpAddress& in_file = SiteAt(config.sites, id);
    const HttpAddress& in_table = SiteAt(config.table_sites, id);
    if (in_file.host.empty() && in_table.host.empty()) {
      continue;  // There is no such node.
    }
    const text::Json url = SiteUrlJson(in_file.port != 0 ? in_file : in_table);
    text::Json node{{"id", id}, {"url", url}, {"proxy_urls", in_file.urls}};
    if (in_table.port != 0 && SiteUrlJson(in_table) != url) {
      node["table_url"] = SiteUrlJson(in_table);
    }
    json["nodes"].push_back(std::move(node));
  }
  return json;
}

}  // namespace cairn::ports
