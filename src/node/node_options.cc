#include "node/node_options.h"

#include <spdlog/spdlog.h>

#include <memory>

#include "base/system/clock.h"
#include "config/listen.h"
#include "config/members_file.h"
#include "net/wire/tcp.h"
#include "node/connections.h"
#include "node/peer_plan.h"

namespace cairn::node {
namespace {

std::optional<keys::LinkKeys> OwnLinkKeys(const config::Cluster& cluster) {
  return cluster.own == nullptr ? std::nullopt : std::optional(cluster.own->link);
}

}  // namespace

// Nodes are admin clients, too, because the holder of a node's key can do everything anyway.
access::FileAccess MakeFileAccess(const config::Cluster& cluster, const Members& members) {
  access::FileAccess file{.plain_links = cluster.plain_links,
                          .requires_certificate = cluster.require_client_certificate};
  for (const config::Client& client : cluster.clients) {
    file.clients.emplace(client.key.bytes, client.caller);
  }
  for (const auto& [key, node] : CollectNodeKeys(members, cluster)) {
    file.clients.emplace(
        key.bytes,
        api::FileClient{"node" + std::to_string(node), api::Role::kAdmin, {}, keys::AuthorOf(key)});
  }
  return file;
}

access::CallerTablePtr MakeStartupCallers(const config::Cluster& cluster, const Members& members) {
  return std::make_shared<const access::CallerTable>(MakeFileAccess(cluster, members), api::Users{},
                                                     access::Startup::kWithUsers, 1);
}

replica::Options MakeReplicaOptions(const config::Cluster& cluster, const DurableState& durable,
                                    const NodeOptions& node_options) {
  const storage::Identity& identity = durable.directory.identity();
  replica::Options options = replica::DefaultOptions(identity.node, identity.incarnation,
                                                     durable.genesis.nodes, system::RandomBits());
  options.listed = config::ToMemberEntries(cluster);
  if (node_options.checkpoint_bytes != 0) {
    options.checkpoint_bytes = node_options.checkpoint_bytes;
  }
  options.was_member = identity.formed.has_value();
  options.is_joining = durable.is_joining;
  options.signer_key = chain::DerivePublicKey(durable.seed);
  return options;
}

net::PeerNetworkOptions MakePeerOptions(const config::Cluster& cluster,
                                        const storage::Identity& identity) {
  const config::NodeAddress& address = *cluster.Find(identity.node);
  net::PeerNetworkOptions options;
  options.self = identity.node;
  options.incarnation = identity.incarnation;
  options.cluster = identity.cluster;
  options.cluster_name = cluster.name;
  options.host = config::ListenHost(cluster, identity.node);
  options.peer_port = address.peer_port;
  for (const config::NodeAddress& node : cluster.nodes) {
    if (node.id != identity.node) {
      options.peers.push_back({node.id, node.host, node.peer_port, node.key});
    }
  }
  options.key = OwnLinkKeys(cluster);
  options.plain_links = cluster.plain_links;
  options.checks_users = !cluster.insecure;
  options.allow_faults = cluster.allow_faults;
  options.warn = [](const std::string& line) { spdlog::warn(line); };
  return options;
}

ports::NativePortOptions MakeNativePortOptions(const config::Cluster& cluster,
                                               const storage::Identity& identity) {
  const config::NodeAddress& address = *cluster.Find(identity.node);
  return {.self = identity.node,
          .cluster = identity.cluster,
          .cluster_name = cluster.name,
          .host = config::ListenHost(cluster, identity.node),
          .client_port = address.client_port,
          .warn = [](const std::string& line) { spdlog::warn(line); },
          .key = OwnLinkKeys(cluster),
          .max_connections = ComputeConnectionLimits(address, net::FileLimit()).client,
          .checks_users = !cluster.insecure};
}

}  // namespace cairn::node
