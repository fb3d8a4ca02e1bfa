#pragma once
// What a replica gets at construction: its identity, its limits, and what its ledger remembers.

#include <set>
#include <string>
#include <vector>

#include "base/common/block.h"
#include "base/common/members.h"
#include "base/common/signers.h"
#include "base/common/version.h"
#include "core/paxos/election.h"
#include "core/paxos/patience.h"
#include "core/replica/effects.h"

namespace cairn::replica {

struct Options {
  NodeId self = 0;
  Incarnation incarnation = 0;
  std::vector<NodeId> nodes;  ///< Those of the genesis block. This node need not be one of them.
  /// Ids and addresses by this node's cluster file, ascending. A leader makes the first table of them.
  std::vector<Member> listed = {};
  paxos::Timing timing;
  std::uint64_t seed = 0;  ///< For the jitter of elections.
  std::uint64_t life = 0;  ///< Names this life of the process; not 0.
  std::size_t max_slots_in_flight =
      0;  ///< See base/common/limits.h for this and the next ones: not 0.
  std::size_t max_block_requests = 0;
  std::size_t max_block_bytes = 0;
  std::size_t recent_blocks = 0;
  std::size_t catch_up_blocks = 0;
  /// This node's directory belonged to a formed cluster, or is to join one: whatever it has lost
  /// since, it never takes part in forming another one.
  bool was_member = false;
  bool joins = false;  ///< It has just found that cluster. Only its status says so.
  SignerKey key = {};  ///< With which this incarnation signs heads; zeros: none.
  ClusterVersion speaks = kNewestVersion;  ///< The greatest cluster version that this node runs.
  ClusterVersion floor =
      kFloorVersion;  ///< Only tests lower it, to make the chains of older releases.
  /// Keys that a turn deletes before it pauses (core/kv/key_budget.h); not 0.
  std::size_t keys_a_turn = 2048;
  /// A follower takes no further blocks while more bytes than this wait to be applied.
  std::size_t max_unapplied_bytes = std::size_t{16} << 20;
  /// Under the policy "compacted" a checkpoint is due after so many bytes of blocks, or after twice the
  /// size of the last checkpoint if that is more.
  std::uint64_t checkpoint_bytes = std::uint64_t{64} << 20;
  Micros base_patience = 3600 * kSecond;  ///< How long P3 waits for members and backups at most.
  Micros comparison_interval = 600 * kSecond;  ///< The least time between two regular rounds (C2).
};
/// Options with default limits. `seed` must be random; it also names this life.
[[nodiscard]] Options DefaultOptions(NodeId self, Incarnation incarnation,
                                     std::vector<NodeId> nodes, std::uint64_t seed);

/// What is known of signed heads (heads.h).
struct KnownHeads {
  std::string origin = {};             ///< The cluster key; empty: the chain names no signers yet.
  std::vector<SignerList> lists = {};  ///< After each kIdentify request that is applied.
  std::vector<std::string> kept = {};  ///< The notes of the kept heads, the smallest first.
  std::set<Slot> complete = {};  ///< The slots of recoveries that name all, and of the first list.
  Slot renewed = 0;  ///< The slot of the last renewal (core/chain/recovery.h); 0: there is none.
  Slot missing = 0;  ///< A block that names signers and can't be read; then no list is known.
};

/// What the ledger remembers.
struct Recovered {
  LedgerHead head;
  std::vector<BlockPtr> blocks;  ///< From at most head.decided to the tip.
  std::vector<Hole> holes;       ///< Ascending, without overlaps, up to head.decided.
  std::uint64_t commits = 0;     ///< Of the ledger, over all lives of the directory.
  KnownHeads heads = {};
  Hash era = {};                     ///< See era.h.
  Base base = {};                    ///< No block and no hole is below it.
  std::vector<HeldFile> files = {};  ///< The file of the base, and those above it.
  /// About the bytes of the ledger's blocks. They count towards the next checkpoint.
  std::uint64_t block_bytes = 0;
};

}  // namespace cairn::replica
