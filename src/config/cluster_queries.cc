// Implements the lookups, genesis parameters and display names that cluster.h declares.

#include <algorithm>

#include "base/common/limits.h"
#include "config/cluster.h"

namespace cairn::config {

const NodeAddress* Cluster::Find(NodeId id) const {
  const auto found = std::find_if(nodes.begin(), nodes.end(),
                                  [id](const NodeAddress& node) { return node.id == id; });
  return found == nodes.end() ? nullptr : &*found;
}

bool Cluster::has_keys() const {
  return std::ranges::any_of(nodes, [](const NodeAddress& node) { return node.key.has_value(); });
}

chain::GenesisParameters ParametersOf(const Cluster& cluster) {
  chain::GenesisParameters parameters;
  parameters.name = cluster.name;
  for (const NodeAddress& node : cluster.nodes) {
    parameters.nodes.push_back(node.id);
  }
  parameters.max_sessions = kMaxSessions;
  return parameters;
}

std::vector<BlockPtr> PossibleGenesisBlocks(const Cluster& cluster) {
  chain::GenesisParameters parameters = ParametersOf(cluster);
  std::vector<BlockPtr> blocks;
  for (std::uint32_t set = 1; set < (1U << kMaxNodes); ++set) {
    parameters.nodes.clear();
    for (NodeId id = 1; id <= kMaxNodes; ++id) {
      if ((set & (1U << (id - 1))) != 0) {
        parameters.nodes.push_back(id);
      }
    }
    blocks.push_back(chain::MakeGenesis(parameters));
  }
  return blocks;
}

std::string AuthorText(const Cluster& cluster, const Author& author) {
  if (author.IsNone()) {
    return "";
  }
  for (const Client& client : cluster.clients) {
    if (client.caller.author == author) {
      return client.caller.name;
    }
  }
  for (const NodeAddress& node : cluster.nodes) {
    if (node.key && keys::AuthorOf(*node.key) == author) {
      return "node" + std::to_string(node.id);
    }
  }
  keys::PublicKey begin;
  std::ranges::copy(author.bytes, begin.bytes.begin());
  constexpr std::size_t kWholeCharacters = 20;
  return begin.ToBase64().substr(0, kWholeCharacters) + "…";
}

std::string NodeText(const NodeAddress& node) {
  return "node " + std::to_string(node.id) + " (" + node.host + ":" +
         std::to_string(node.client_port) + ")";
}

}  // namespace cairn::config
