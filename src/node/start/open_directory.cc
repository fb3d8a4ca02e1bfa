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
Status NoteMembership(node::DurableState* memory) {
  const replica::LedgerHead& head = memory->ledger->head();
  if (head.decided > 0) {
    const auto first = memory->ledger->Read(1);
    return memory->directory.NoteFormed(first.ok() ? first.value()->hash : Hash{});
  }
  if (memory->directory.identity().formed) {
    return Status::Ok();
  }
  const Result<std::string> proof = storage::FindProofOfMembership(memory->directory.path());
  CAIRN_RETURN_IF_ERROR(proof.status());
  return proof->empty() ? Status::Ok() : memory->directory.NoteFormed(Hash{});
}

std::string ShortHash(const Hash& hash) { return hash.Hex().substr(0, 12); }

/// Returns the genesis block with this hash. If no cluster of the file's name can have that hash,
/// returns the file's own genesis block, which the directory then rejects.
BlockPtr GenesisWithHash(const std::optional<Hash>& hash, const config::Cluster& cluster) {
  BlockPtr of_file = chain::MakeGenesis(config::ParametersOf(cluster));
  if (!hash || *hash == of_file->hash) {
    return of_file;
  }
  const std::vector<BlockPtr> possible = config::PossibleGenesisBlocks(cluster);
  const auto found = std::ranges::find(possible, *hash, &Block::hash);
  return found != possible.end() ? *found : of_file;
}

Status MadeForOtherNodes(const node::DurableState& memory, const std::string& instead) {
  return Status::Usage(fmt::format(
      "the data directory {0} was made to form a cluster of {1}, and has no decided block. {2}, "
      "move it away with `mv -T {0} {0}.unused`, and start this node again",
      memory.directory.path(), text::NodesText(memory.genesis.nodes), instead));
}

Result<Founding> AwaitFoundingAloud(const config::Cluster& cluster, NodeId self,
                                    const StartUpTalk& talk) {
  return AwaitFounding(
      cluster, self,
      [&talk](const std::string& line) {
        talk.say(line);
        if (talk.waits) {
          talk.waits(line);
        }
      },
      talk.between_tries);
}

Status Join(node::DurableState* memory, const Founding& founding, const StartUpTalk& talk) {
  if (founding.genesis->hash != memory->directory.identity().cluster) {
    return MadeForOtherNodes(*memory, "To join the cluster whose key the file has");
  }
  // The key is saved first, because a start that finds block 1 in the identity does not join again.
  CAIRN_RETURN_IF_ERROR(node::NoteJoinedKey(memory->directory, founding.key));
  CAIRN_RETURN_IF_ERROR(memory->directory.NoteFormed(founding.formed));
  memory->joins = true;
  const system::LogPeer about{founding.from};
  const system::LogEmphasis dim(system::Emphasis::kDim);
  talk.inform(fmt::format("joins the cluster whose block 1 is {}; node {} has it up to slot {}",
                          ShortHash(founding.formed), founding.from, founding.decided));
  return Status::Ok();
}

/// If the directory belongs to no cluster yet, joins the cluster whose key is in the file. Without
/// a key the node may form a cluster, but only with the nodes for which the directory was created.
Status JoinUnlessFormed(node::DurableState* memory, const config::Cluster& cluster,
                        const StartUpTalk& talk) {
  const storage::Identity& identity = memory->directory.identity();
  if (identity.formed) {
    return Status::Ok();
  }
  if (!cluster.cluster_key.empty()) {
    const Result<Founding> founding = AwaitFoundingAloud(cluster, identity.node, talk);
    return founding.ok() ? Join(memory, founding.value(), talk) : founding.status();
  }
  // A crash during Join may have left a key that the file no longer has.
  return memory->genesis == config::ParametersOf(cluster)
             ? node::ForgetJoinedKey(memory->directory)
             : MadeForOtherNodes(*memory, cluster.path +
                                              " names other nodes: use the file that it was made "
                                              "with. Or, if that cluster has never formed");
}

}  // namespace

Result<node::DurableState> OpenDirectory(const std::string& path, const config::Cluster& cluster,
                                         NodeId self, const StartUpTalk& talk) {
  const std::optional<Hash> known = storage::DataDirectory::PeekGenesis(path);
  const bool joins = !known && !cluster.cluster_key.empty();
  const Result<Founding> founding =
      joins ? AwaitFoundingAloud(cluster, self, talk)
            : Result<Founding>(Founding{GenesisWithHash(known, cluster)});
  CAIRN_RETURN_IF_ERROR(founding.status());
  const Block& genesis = *founding->genesis;
  auto directory = storage::DataDirectory::Open(path, genesis.hash, cluster.name, self, talk.say);
  CAIRN_RETURN_IF_ERROR(directory.status());
  node::DurableState memory{std::move(directory).value(), nullptr, nullptr, nullptr, {}};
  memory.restart = talk.restart;
  memory.genesis = chain::ReadGenesis(genesis).value();
  {
    const system::LogEmphasis dim(system::Emphasis::kDim);
    talk.inform(fmt::format("node {} of cluster \"{}\" (genesis {}), data in {}{}", self,
                            cluster.name, ShortHash(genesis.hash), memory.directory.path(),
                            memory.directory.created() ? ", new" : ""));
  }
  CAIRN_RETURN_IF_ERROR(joins ? Join(&memory, founding.value(), talk) : Status::Ok());
  return memory;
}

Status SettleMembership(node::DurableState* durable, const config::Cluster& cluster,
                        const StartUpTalk& talk) {
  CAIRN_RETURN_IF_ERROR(NoteMembership(durable));
  return JoinUnlessFormed(durable, cluster, talk);
}

}  // namespace cairn::start
