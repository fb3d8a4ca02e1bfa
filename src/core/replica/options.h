#pragma once
// The inputs to a replica's constructor: its identity, its limits, and its recovered durable state.

#include <set>
#include <string>
#include <vector>

#include "base/common/block.h"
#include "base/common/members.h"
#include "base/common/signers.h"
#include "base/common/version.h"
#include "core/paxos/election.h"
#include "core/paxos/timeouts.h"
#include "core/replica/effects.h"

namespace cairn::replica {

struct Options {
  NodeId self = 0;
  Incarnation incarnation = 0;
  std::vector<NodeId> nodes;  ///< The nodes of the genesis block, which need not include this node.
  /// The nodes of the cluster file, by ascending id. A leader builds the first table from them.
  std::vector<Member> listed = {};
  paxos::Timing timing;
  std::uint64_t seed = 0;    ///< For the jitter of elections.
  std::uint64_t run_id = 0;  ///< Identifies this process run; not 0.
  /// See base/common/limits.h for the next five limits. None may be 0.
  std::size_t max_slots_in_flight = 0;
  std::size_t max_block_requests = 0;
  std::size_t max_block_bytes = 0;
  std::size_t recent_blocks = 0;
  std::size_t catch_up_blocks = 0;
  /// This directory belonged to a formed cluster or is to join one, so the node never helps to form
  /// another cluster, whatever it has lost since.
  bool was_member = false;
  bool is_joining = false;    ///< The node has just found that cluster. Affects only its status.
  SignerKey signer_key = {};  ///< This incarnation's key for signing heads; zeros if none.
  /// The newest cluster version that this node can run.
  ClusterVersion supported_version = kNewestVersion;
  /// The minimum cluster version. Only tests lower it, to create the chains of older releases.
  ClusterVersion floor = kFloorVersion;
  /// A cluster forms at no higher version than this, unless `floor` is higher.
  ClusterVersion max_forming_version = kNewestVersion;
  /// Applying pauses after a turn has deleted this many keys (core/kv/key_budget.h); not 0.
  std::size_t max_keys_per_turn = 2048;
  /// A follower accepts no further blocks while more bytes than this wait to be applied.
  std::size_t max_unapplied_bytes = std::size_t{16} << 20;
  /// Under the policy "compacted", a checkpoint is due after this many bytes of blocks, or after
  /// twice the size of the last checkpoint if that is more.
  std::uint64_t checkpoint_bytes = std::uint64_t{64} << 20;
  Micros base_move_timeout = 3600 * kSecond;   ///< P3: the longest wait for members and backups.
  Micros comparison_interval = 600 * kSecond;  ///< C2: the minimum time between regular rounds.
};
/// Returns options with the default limits. `seed` must be random; it also becomes the run id.
[[nodiscard]] Options DefaultOptions(NodeId self, Incarnation incarnation,
                                     std::vector<NodeId> nodes, std::uint64_t seed);

/// The recovered state of signed heads (heads.h).
struct KnownHeads {
  std::string origin = {};             ///< The cluster key; empty until the chain names signers.
  std::vector<SignerList> lists = {};  ///< The list after each applied kIdentify request.
  std::vector<std::string> kept = {};  ///< The notes of the kept heads, smallest first.
  std::set<Slot> complete_slots = {};  ///< The first list, and recoveries that name all nodes.
  Slot renewal_slot = 0;               ///< The last renewal (core/chain/recovery.h); 0 if none.
  Slot unreadable_slot = 0;  ///< An unreadable block that names signers; if set, no list is known.
};

/// The durable state that a node reads at startup.
struct RecoveredState {
  LedgerHead head;
  std::vector<BlockPtr> blocks;  ///< From at most head.decided to the tip.
  std::vector<Hole> holes;       ///< Ascending, without overlaps, up to head.decided.
  std::uint64_t commits = 0;     ///< Ledger commits over all process runs on this directory.
  KnownHeads heads = {};
  Hash era = {};                     ///< See era.h.
  Base base = {};                    ///< No block and no hole is below it.
  std::vector<HeldFile> files = {};  ///< The file of the base, and those above it.
  /// The approximate size of the ledger's blocks, which counts towards the next checkpoint.
  std::uint64_t block_bytes = 0;
  /// The start has found the state gone or quarantined, and has rebuilt it from the chain.
  bool is_rebuilt = false;
};

}  // namespace cairn::replica
