#pragma once
// Holds a node's condition as plain data. Describe formats it as the message that users see in
// `cairn status` and when a request is refused.

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/common/types.h"
#include "base/common/version.h"

namespace cairn::api {

/// The nodes whose disks are full, and the effect on clients.
struct FullDisks {
  enum class Effect : std::uint8_t {
    kNoWrites,   ///< Writes are refused.
    kReadsOnly,  ///< Writes are refused, but this node leads and still serves reads.
    kStuck,      ///< Blocks that were in flight when the leader changed do not fit on the disks.
  };
  std::vector<NodeId> nodes;  ///< Ascending; empty if no disk is full.
  Effect effect = Effect::kNoWrites;
};

/// The links of a node that carry heartbeats but no blocks (core/replica/stuck_links.h).
struct StuckLinks {
  NodeId node = 0;
  std::vector<NodeId> senders = {};    ///< Peers whose blocks do not reach the node.
  std::vector<NodeId> receivers = {};  ///< Peers that the node's blocks do not reach.

  /// Returns the union of `senders` and `receivers`.
  [[nodiscard]] std::set<NodeId> Peers() const;
  friend bool operator==(const StuckLinks&, const StuckLinks&) = default;
};

struct NodeCondition {
  enum class Kind : std::uint8_t {
    kReleaseTooOld,      ///< The node's release does not support the cluster version.
    kRemoved,            ///< It was removed from the cluster at the slot `removed`.
    kJoining,            ///< It has no vote yet, or its chain does not list it yet.
    kInstalling,         ///< It fetches a checkpoint, as the blocks that it lacks are pruned.
    kLostChain,          ///< It was a member of a formed cluster and has no chain.
    kOtherEra,           ///< It has no majority, and `other` belongs to another era.
    kForked,             ///< It has no leader, and `other` has decided another chain.
    kReportedReplaced,   ///< A peer reports that the chain has permanently replaced it.
    kSuspected,          ///< `other` suspects that it has lost durable state (R7).
    kReplaced,           ///< The chain names another incarnation of it.
    kEmpty,              ///< It has no blocks, and a peer has decided ones.
    kBlockOneUndecided,  ///< It has block 1 and does not know whether it is decided.
    kForming,            ///< Neither it nor a connected peer has a decided block.
    kNoMajority,         ///< Too few nodes are connected.
    kMajorityLostData,   ///< Too few of the connected voters still have their data.
    kBallotsExhausted,   ///< It has promised the highest possible ballot.
    kLeaderUnreachable,  ///< Its peers reach a leader, but it does not.
    kDiskHung,           ///< A table file write hangs (core/replica/disks.h).
    kStuckLinks,         ///< Its blocks reach no quorum, or a link to or from the leader is stuck.
    kNoLeader,
    kHasLeader,  ///< `other` leads; that may be the node itself.
  };
  Kind kind = Kind::kNoLeader;
  NodeId node = 0;
  NodeId other = 0;
  std::size_t voter_count = 0;
  std::size_t connected = 0;             ///< Connected voters, including the node itself.
  std::vector<NodeId> missing;           ///< Voters that are not connected.
  std::vector<NodeId> lost_data;         ///< Connected voters that have lost their data.
  FullDisks full;                        ///< Empty unless full disks block writes.
  ClusterVersion supported_version = 0;  ///< kReleaseTooOld: the highest that the node supports.
  ClusterVersion required_version = 0;   ///< kReleaseTooOld: the version that the cluster runs.
  Slot removed = 0;
  StuckLinks stuck = {};
};

/// Describes a cluster that serves requests but can't sign heads (core/replica/proofs/heads.h).
/// Groups the signers by whether they still have the key that verifiers know.
struct LostProofs {
  std::vector<NodeId> same_key;  ///< Fewer than a majority.
  std::vector<NodeId> other_key;
  std::vector<NodeId> unknown_key;  ///< Their current key is unknown.

  friend bool operator==(const LostProofs&, const LostProofs&) = default;
};

/// The prefix of the status note about lost proofs.
inline constexpr std::string_view kNoProofsPrefix = "NO PROOFS: ";

[[nodiscard]] std::string Describe(const LostProofs& lost);
[[nodiscard]] std::string Describe(const FullDisks& full);
/// Returns an empty string if no link is stuck.
[[nodiscard]] std::string Describe(const StuckLinks& links);
[[nodiscard]] std::string Describe(const NodeCondition& condition);
/// Returns the other node that the condition concerns, or 0 if there is none or several.
[[nodiscard]] NodeId AffectedPeer(const NodeCondition& condition);

}  // namespace cairn::api
