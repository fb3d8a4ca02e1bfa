#pragma once
// The situation of a node, as facts. Describe turns them into the sentence that a person reads in
// `status` and when a request is refused.

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/common/types.h"
#include "base/common/version.h"

namespace cairn::api {

/// Full disks, and what they mean for clients.
struct FullDisks {
  enum class Effect : std::uint8_t {
    kNoWrites,   ///< Writes are refused.
    kReadsOnly,  ///< The same at the leader: reads go on.
    kStuck,      ///< Blocks that were in flight when the leader changed do not fit on the disks.
  };
  std::vector<NodeId> nodes;  ///< Ascending; empty: none is full.
  Effect effect = Effect::kNoWrites;
};

/// The links of a node that carry heartbeats but no blocks (core/replica/stuck_links.h).
struct StuckLinks {
  NodeId node = 0;
  std::vector<NodeId> senders = {};    ///< Their blocks do not arrive at the node.
  std::vector<NodeId> receivers = {};  ///< The node's blocks do not arrive at these.

  /// The nodes at the other ends.
  [[nodiscard]] std::set<NodeId> Peers() const;
  friend bool operator==(const StuckLinks&, const StuckLinks&) = default;
};

struct Situation {
  enum class Kind : std::uint8_t {
    kTooOld,            ///< Its program does not run the cluster version.
    kRemoved,           ///< It is no member any more, since the slot `removed`.
    kJoining,           ///< It has no vote yet, or its blocks do not name it yet.
    kInstalling,        ///< It fetches a checkpoint, because the blocks that it lacks are pruned.
    kLostChain,         ///< It was a member of a formed cluster and has no chain.
    kOtherEra,          ///< It has no majority, and `other` is of another era.
    kNotHeeded,         ///< A peer says that the chain has replaced it for good.
    kDoubted,           ///< `other` remembers more of it than it does itself (R7).
    kReplaced,          ///< The chain names another incarnation of it.
    kEmpty,             ///< It has no blocks, and a peer has decided ones.
    kBlockOneOpen,      ///< It has block 1 and does not know whether it is decided.
    kForming,           ///< Neither it nor a peer that it hears has a decided block.
    kNoMajority,        ///< Too few nodes are connected.
    kMajorityForgot,    ///< Too few of the connected nodes still know the chain.
    kNoBallotLeft,      ///< It promised the last ballot that there can be.
    kLeaderOutOfReach,  ///< Its neighbours hear a leader.
    kHung,              ///< Its disk does not finish a table file (core/replica/backpressure.h).
    kStuckLinks,        ///< Its blocks reach no quorum, or the leader's blocks do not reach it.
    kNoLeader,
    kLed,  ///< By `other`, which may be the node itself.
  };
  Kind kind = Kind::kNoLeader;
  NodeId node = 0;
  NodeId other = 0;
  std::size_t nodes = 0;          ///< The voters of the cluster.
  std::size_t connected = 0;      ///< Of those, the node itself included.
  std::vector<NodeId> missing;    ///< Not connected.
  std::vector<NodeId> forgetful;  ///< Connected nodes that have lost what they knew.
  FullDisks full;                 ///< Empty if writes can go on nevertheless.
  ClusterVersion speaks = 0;      ///< kTooOld: the greatest version that its program runs,
  ClusterVersion needed = 0;      ///< and the one that it has met.
  Slot removed = 0;
  StuckLinks stuck = {};
};

/// A cluster that serves and can't prove (core/replica/proofs/heads.h): its members, by what
/// became of the keys that verifiers know of them.
struct LostProofs {
  std::vector<NodeId> same;    ///< They have that key: no majority.
  std::vector<NodeId> other;   ///< They have another one.
  std::vector<NodeId> silent;  ///< Nobody knows.

  friend bool operator==(const LostProofs&, const LostProofs&) = default;
};

/// The beginning of the note about lost proofs.
inline constexpr std::string_view kNoProofs = "NO PROOFS: ";

[[nodiscard]] std::string Describe(const LostProofs& lost);
[[nodiscard]] std::string Describe(const FullDisks& full);
/// Returns an empty string if no link is stuck.
[[nodiscard]] std::string Describe(const StuckLinks& links);
[[nodiscard]] std::string Describe(const Situation& situation);
/// Returns the other node that the situation is about, or 0 if there is none or several.
[[nodiscard]] NodeId PeerOf(const Situation& situation);

}  // namespace cairn::api
