#pragma once
// The messages of agreement between nodes, one struct each. Blocks in them are decoded and verified
// (chain::DecodeBlock) before they get here.
//
//   verb      from -> to              says
//   Heartbeat every node -> all       who I follow, whom I hear, where my log stands
//   Prepare   candidate -> all        phase 1a: promise me ballot b (R2)
//   Promise   node -> candidate       phase 1b: promised; this is my log beyond yours (R2)
//   Refuse    node -> candidate, leader   I have promised a higher ballot
//   AcceptSync  leader -> follower    phase 2a of the adopted log: make your log this (R3)
//   Accept    leader -> follower      phase 2a of one block more (R4)
//   Accepted  follower -> leader      phase 2b: my log is yours up to `tip` (R4, R5)
//             leader -> follower      my own disk has the log up to `tip` (R5)
//   Behind    follower -> leader      I can't accept that; bring me up from here (R4)
//   Fetch     node -> any             give me the decided blocks of these slots
//   Blocks    any -> node             decided blocks, in order
//   Probe     leader -> follower      do you still follow me? (R9)
//   ProbeAck  node -> leader          yes
//   TakeOver  leader -> follower      stand for election now

#include <cstdint>
#include <vector>

#include "base/common/ballot.h"
#include "base/common/block.h"
#include "base/common/signers.h"
#include "base/common/version.h"

namespace cairn::paxos {

/// A digest that a node has computed right after it applied a block.
struct BlockDigest {
  std::uint64_t block = 0;  ///< The first eight bytes of the block's hash; 0: there is no digest.
  std::uint64_t value = 0;

  friend bool operator==(const BlockDigest&, const BlockDigest&) = default;
};

/// What nodes exchange to compare their states (core/replica/state_comparison.h).
struct StateDigests {
  BlockDigest outcomes = {};           ///< Of the blocks of the newest second of block time.
  BlockDigest previous_outcomes = {};  ///< Of the last earlier second that has blocks.
  BlockDigest state = {};              ///< Of the whole state.
  bool is_hashing = false;             ///< The sender is computing a newer `state`.
  bool wants_round = false;
  Micros round = 0;     ///< When the sender, as leader, started its last round, by its own clock.
  Slot round_slot = 0;  ///< The slot at which that round compares the whole states.
  bool is_rebuilt = false;  ///< The sender has recently rebuilt its state from the chain.
  bool contests = false;  ///< That rebuilt state differs from a majority's, which must rebuild too.

  friend bool operator==(const StateDigests&, const StateDigests&) = default;
};

struct Heartbeat {
  Ballot promised;
  bool leading = false;     ///< The sender leads in `promised`.
  bool satisfied = false;   ///< The sender leads with a quorum behind it, or hears such a leader.
  std::uint32_t heard = 0;  ///< Bit i: the sender has lately heard node i.
  Ballot accepted;
  Slot tip = 0;
  Slot decided = 0;
  bool full = false;  ///< The sender's disk is full: it takes no new blocks.
  Micros sent = 0;    ///< By the sender's clock; 0: not given.
  Micros echo = 0;    ///< `sent` of the last heartbeat that the sender got from the receiver.
  Micros held = 0;    ///< The time from that heartbeat's arrival to this one's departure.
  /// Marks a leader's second copy, which follows all blocks that the leader had sent before: blocks
  /// that it counts and the receiver lacks were lost.
  bool behind_blocks = false;
  SignerKey signer_key = {};  ///< With which the sender's incarnation signs heads; zeros: none.
  bool watched = false;  ///< Clients of the sender wait for changes: the leader tells it at once.
  /// The receiver's life, if the sender ignores it because their chains differ (R5); else 0.
  std::uint64_t forked = 0;
  ClusterVersion speaks = kFirstVersion;  ///< The greatest cluster version that the sender runs.
  /// The cluster version that the sender has applied; if nothing is decided, the one that it would form.
  ClusterVersion version = kFirstVersion;
  bool leaving = false;  ///< The sender is about to stop.
  Slot base = 0;         ///< The sender has pruned the blocks below this slot.
  Slot checkpoint = 0;   ///< The pending checkpoint by the sender's state; 0: none.
  Hash digest = {};      ///< Of the sender's durable file of that checkpoint; zeros: it has none.
  bool taking = false;   ///< The sender still writes that file.
  bool reserve = false;  ///< Its disk is full, but its reserve has room.
  Slot kept = 0;         ///< The size of the last head that the sender has durably kept; 0: none.
  Micros wall = 0;       ///< The sender's time of day.
  // The tests of links (core/replica/stuck_links.h).
  std::uint32_t stuck = 0;        ///< Bit i: large messages of node i do not reach the sender.
  std::uint64_t wanted_test = 0;  ///< Each new value asks the receiver for one test; 0: none.
  bool was_stuck = false;         ///< Before its restart, the receiver had the sender in `stuck`.
  bool is_test = false;           ///< This copy has kLargeMessageBytes of padding.
  StateDigests digests = {};
  bool lacks_cluster_key = false;  ///< In the sender's cluster file. Older releases send false.
  Slot applied = 0;                ///< The sender's applied slot. Older releases send 0.
};

struct Prepare {
  Ballot ballot;
  Slot decided = 0;
  Ballot accepted;
  Slot tip = 0;
  Hash tip_hash = {};  ///< Equal hashes mean equal logs: blocks that both have need not be sent.
};

struct Promise {
  Ballot ballot;
  Ballot accepted;
  Slot tip = 0;
  Slot decided = 0;
  /// Contiguous up to tip if (accepted, tip) is greater than the candidate's; otherwise empty. They
  /// begin after the candidate's tip if the sender has that block, otherwise after a decided one.
  std::vector<BlockPtr> blocks;
  Hash tip_hash = {};
  Slot base = 0;  ///< The sender has pruned the blocks below this slot.
};

struct Refuse {
  Ballot promised;
};

struct AcceptSync {
  Ballot ballot;
  Slot decided = 0;
  Slot tip = 0;
  Hash tip_hash;
  /// Contiguous up to tip. They begin after a block that the follower has: its decided one, or a
  /// later one that the leader knows by its hash to be the same. Empty if that block is the tip.
  std::vector<BlockPtr> blocks;
};

struct Accept {
  Ballot ballot;
  Slot decided = 0;
  BlockPtr block;
};

struct Accepted {
  Ballot ballot;
  Slot tip = 0;
};

struct Behind {
  Ballot ballot;     ///< The leader's.
  Ballot accepted;   ///< The follower's.
  Slot matched = 0;  ///< If `accepted` == `ballot`: the logs are surely equal up to here.
  Slot decided = 0;
};

struct Fetch {
  Slot from = 0;
  Slot last = 0;  ///< Inclusive.
  /// The sender knows the hashes of the blocks that it has lost: they need not be known as decided.
  bool by_hash = false;
};

struct Blocks {
  std::vector<BlockPtr> blocks;
  Slot decided = 0;      ///< The sender's decided slot, so that the receiver knows how far it is.
  bool by_hash = false;  ///< The answer to such a Fetch: not all blocks need be decided.
};

struct Probe {
  Ballot ballot;
  std::uint64_t number = 0;
  /// The leases whose keep-alives the round confirms (core/replica/leases/lease_times.h).
  std::vector<std::uint64_t> renewed = {};
};

struct ProbeAck {
  Ballot ballot;
  std::uint64_t number = 0;
  Slot durable_tip = 0;  ///< The sender's disk has no later block; 0: not given.
};

struct TakeOver {
  Ballot ballot;  ///< The leader's.
  Slot tip = 0;   ///< Its newest slot, which is decided.
};

}  // namespace cairn::paxos
