#include "node/start/open_directory.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/common/return_if_error.h"
#include "base/system/log_context.h"
#include "base/text/text.h"
#include "core/chain/block_format.h"
#include "node/joined_key.h"
#include "node/start/join.h"
#include "storage/directory/membership.h"

namespace cairn::start {
namespace {

/// Records that this node is a member of a formed cluster, whatever happens to its ledger later.
Status RecordMembership(node::DurableState* durable) {
  const replica::LedgerHead& head = durable->ledger->head();
  if (head.decided > 0) {
    const auto first = durable->ledger->Read(1);
    return durable->directory.NoteFormed(first.ok() ? first.value()->hash : Hash{});
  }
  if (durable->directory.identity().formed) {
    return Status::Ok();
  }
  const Result<std::string> proof = storage::FindProofOfMembership(durable->directory.path());
  CAIRN_RETURN_IF_ERROR(proof.status());
  return proof->empty() ? Status::Ok() : durable->directory.NoteFormed(Hash{});
}

std::string ShortHash(const Hash& hash) { return hash.Hex().substr(0, 12); }

/// Returns the genesis block with this hash. If no cluster of the file's name can have that hash,
/// returns the file's own genesis block, which the directory then rejects.
BlockPtr GenesisWithHash(const std::optional<Hash>& hash, const config::Cluster& cluster) {
  BlockPtr from_file = chain::MakeGenesis(config::ParametersOf(cluster));
  if (!hash || *hash == from_file->hash) {
    return from_file;
  }
  const std::vector<BlockPtr> possible = config::PossibleGenesisBlocks(cluster);
  const auto found = std::ranges::find(possible, *hash, &Block::hash);
  return found != possible.end() ? *found : from_file;
}

Status OtherNodesError(const node::DurableState& durable, const std::string& advice) {
  return Status::Usage(fmt::format(
      "the data directory {0} was made to form a cluster of {1}, and has no decided block. {2}, "
      "move it away with `mv -T {0} {0}.unused`, and start this node again",
      durable.directory.path(), text::NodesText(durable.genesis.nodes), advice));
}

Result<ClusterInfo> AwaitClusterInfoAndLog(const config::Cluster& cluster, NodeId self,
                                           const StartUpCallbacks& callbacks) {
  return AwaitClusterInfo(
      cluster, self,
      [&callbacks](const std::string& line) {
        callbacks.warn(line);
        if (callbacks.on_waiting) {
          callbacks.on_waiting(line);
        }
      },
      callbacks.on_retry);
}

Status Join(node::DurableState* durable, const ClusterInfo& cluster_info,
            const StartUpCallbacks& callbacks) {
  if (cluster_info.genesis->hash != durable->directory.identity().cluster) {
    return OtherNodesError(*durable, "To join the cluster whose key the file has");
  }
  // The key is saved first, because a start that finds block 1 in the identity does not join again.
  CAIRN_RETURN_IF_ERROR(node::SaveJoinedKey(durable->directory, cluster_info.key));
  CAIRN_RETURN_IF_ERROR(durable->directory.NoteFormed(cluster_info.formed));
  durable->is_joining = true;
  const system::ScopedLogPeers about{cluster_info.source_node};
  const system::ScopedLogEmphasis dim(system::Emphasis::kDim);
  callbacks.info(fmt::format("joins the cluster whose block 1 is {}; node {} has it up to slot {}",
                             ShortHash(cluster_info.formed), cluster_info.source_node,
                             cluster_info.decided));
  return Status::Ok();
}

/// If the directory belongs to no cluster yet, joins the cluster whose key is in the file. Without
/// a key the node may form a cluster, but only with the nodes for which the directory was created.
Status JoinUnlessFormed(node::DurableState* durable, const config::Cluster& cluster,
                        const StartUpCallbacks& callbacks) {
  const storage::Identity& identity = durable->directory.identity();
  if (identity.formed) {
    return Status::Ok();
  }
  if (!cluster.cluster_key.empty()) {
    const Result<ClusterInfo> cluster_info =
        AwaitClusterInfoAndLog(cluster, identity.node, callbacks);
    return cluster_info.ok() ? Join(durable, cluster_info.value(), callbacks)
                             : cluster_info.status();
  }
  // A crash during Join may have left a key that the file no longer has.
  return durable->genesis == config::ParametersOf(cluster)
             ? node::DeleteJoinedKey(durable->directory)
             : OtherNodesError(*durable, cluster.path +
                                             " names other nodes: use the file that it was made "
                                             "with. Or, if that cluster has never formed");
}

}  // namespace

Result<node::DurableState> OpenDirectory(const std::string& path, const config::Cluster& cluster,
                                         NodeId self, const StartUpCallbacks& callbacks) {
  const std::optional<Hash> known = storage::DataDirectory::PeekGenesis(path);
  const bool joins = !known && !cluster.cluster_key.empty();
  const Result<ClusterInfo> cluster_info =
      joins ? AwaitClusterInfoAndLog(cluster, self, callbacks)
            : Result<ClusterInfo>(ClusterInfo{GenesisWithHash(known, cluster)});
  CAIRN_RETURN_IF_ERROR(cluster_info.status());
  const Block& genesis = *cluster_info->genesis;
  auto directory =
      storage::DataDirectory::Open(path, genesis.hash, cluster.name, self, callbacks.warn);
  CAIRN_RETURN_IF_ERROR(directory.status());
  node::DurableState durable{std::move(directory).value(), nullptr, nullptr, nullptr, {}};
  durable.restart = callbacks.restart;
  durable.genesis = chain::ReadGenesis(genesis).value();
  {
    const system::ScopedLogEmphasis dim(system::Emphasis::kDim);
    callbacks.info(fmt::format("node {} of cluster \"{}\" (genesis {}), data in {}{}", self,
                               cluster.name, ShortHash(genesis.hash), durable.directory.path(),
                               durable.directory.created() ? ", new" : ""));
  }
  CAIRN_RETURN_IF_ERROR(joins ? Join(&durable, cluster_info.value(), callbacks) : Status::Ok());
  return durable;
}

Status SettleMembership(node::DurableState* durable, const config::Cluster& cluster,
                        const StartUpCallbacks& callbacks) {
  CAIRN_RETURN_IF_ERROR(RecordMembership(durable));
  return JoinUnlessFormed(durable, cluster, callbacks);
}

}  // namespace cairn::start
