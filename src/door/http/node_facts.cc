#include "door/http/node_facts.h"

namespace cairn::door {

text::Json LogJson(const LogLine& line) {
  return {{"number", line.number}, {"time", line.time}, {"level", line.level}, {"text", line.text}};
}

text::Json ClusterJson(const HttpFacts& facts) {
  text::Json json{{"name", facts.cluster_name},
                  {"self", facts.self},
                  {"allow_faults", facts.allow_faults},
                  {"dev", nullptr},
                  {"nodes", text::Json::array()}};
  for (std::size_t id = 0; id < facts.sites.size(); ++id) {
    const HttpAddress& site = facts.sites[id];
    if (site.host.empty()) {
      continue;  // there is no such node
    }
    const text::Json url =
        site.port == 0 ? text::Json(nullptr) : text::Json(OriginsOf({site}).front());
    if (id == 0) {
      json["dev"] = url;
    } else {
      json["nodes"].push_back({{"id", id}, {"url", url}, {"proxy_urls", site.urls}});
    }
  }
  return json;
}

}  // namespace cairn::door
