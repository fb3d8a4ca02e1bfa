#pragma once
// Decides whose messages to accept, and whether this node's own disk is stale (R7; see
// peer_run_tracker.h). Replica changes its role according to the verdict on each message. If a peer
// confirms that the disk is stale, Fencing stops the replica (ExitReason::Kind::kStaleDisk).

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "api/node_state.h"
#include "core/replica/core.h"
#include "core/replica/fencing/era.h"
#include "core/replica/fencing/peer_run_tracker.h"
#include "core/replica/fencing/rejection_log.h"
#include "core/replica/fencing/suspicion_tracker.h"
#include "core/replica/proofs/heads.h"

namespace cairn::replica {

class Fencing {
 public:
  /// `core` and `heads` are not owned. `leads_since` returns when this node became leader, or
  /// nullopt unless it leads with the support of a quorum.
  Fencing(Core& core, const Heads& heads, const RecoveredState& recovered,
          std::function<std::optional<Micros>()> leads_since);

  struct Verdict {
    bool accept = false;
    /// This node has adopted the sender's era, even if the message is rejected.
    bool era_changed = false;
    /// The sender suspects this node's disk, so it must not lead, campaign or acknowledge blocks.
    bool step_down = false;
  };
  /// Call it for every message, before its handler.
  [[nodiscard]] Verdict Check(const Inbound& inbound);
  /// While peers report this incarnation as replaced, asks them whether it may rejoin.
  void Tick();
  /// Answers a peer's query whether this node has evidence that the peer's disk is stale.
  void OnAskMemory(NodeId from, const AskMemory& ask);
  /// Handles the reply to such a query, and stops the replica if it confirms a stale disk.
  void OnTellMemory(NodeId from, const TellMemory& reply);

  /// Records a peer's notice that the chain has replaced this node's incarnation. The notice may be
  /// wrong, so the node only shows it in its status for a while, and queries the peers.
  void OnReplacedNotice() { replaced_until_ = core_.now + kReplacedNoticeTtl; }
  [[nodiscard]] bool IsReportedReplaced() const { return core_.now < replaced_until_; }
  /// Returns a peer that suspects this node's disk, or 0. A suspected node does not vote.
  [[nodiscard]] NodeId SuspectedBy() const { return suspicions_.SuspectedBy(core_.now); }

  /// Every outgoing message carries MakeStamp(), SeenStampOf() its receiver, and era().
  [[nodiscard]] Stamp MakeStamp(std::uint64_t commits) const {
    return {core_.options.run_id, commits, start_stamp_.commits_at_start};
  }
  [[nodiscard]] SeenStamp SeenStampOf(NodeId node) const { return run_tracker_.SeenStampOf(node); }
  [[nodiscard]] const Hash& era() const { return era_.hash(); }
  /// Returns the id of the node's process run that has shown a forked chain, or 0 if none has.
  [[nodiscard]] std::uint64_t ForkedRunOf(NodeId node) const {
    return forked_runs_.contains(node) ? forked_runs_.at(node) : 0;
  }

  [[nodiscard]] bool IsInOtherEra(NodeId node) const {
    return rejections_.IsRejected(RejectedSender::Kind::kOtherEra, node, core_.now);
  }
  [[nodiscard]] api::LinkState LinkTo(NodeId node) const;
  /// Returns the rejected senders that became due for logging since the last call.
  [[nodiscard]] std::vector<RejectedSender> TakeRejections() { return rejections_.TakeReports(); }

 private:
  /// Longer than the interval between two reports of a replaced incarnation (rejection_log.h).
  static constexpr Micros kReplacedNoticeTtl = 2 * RejectionLog::kReportInterval;

  /// Whether the sender is a peer, or may become one as a guest (contacts.h).
  [[nodiscard]] bool IsPeerOrGuest(const Inbound& inbound);
  /// Whether the sender's process run supports Options::floor. A leader that counted older peers
  /// would seal a block that no quorum accepts. Ignoring a peer is as safe as a partition.
  [[nodiscard]] bool SupportsFloor(const Inbound& inbound);
  /// Whether the sender's incarnation, chain and disk are current.
  [[nodiscard]] bool IsCurrent(const Inbound& inbound);
  [[nodiscard]] bool IsForked(const Inbound& inbound);
  [[nodiscard]] bool MayRejoin(NodeId node, Incarnation incarnation) const;
  /// Returns whether `seen` indicates that this node's disk is stale, and if so queries the peer.
  [[nodiscard]] bool CheckSuspicion(NodeId from, const SeenStamp& seen);
  /// Records the sender for the log. `rejection` needs only its kind and the details of that kind.
  void RecordRejection(const Inbound& inbound, RejectedSender rejection);

  Core& core_;
  const Heads& heads_;
  std::function<std::optional<Micros>()> leads_since_;
  Era era_;
  PeerRunTracker run_tracker_;
  SuspicionTracker suspicions_;
  RejectionLog rejections_;
  Stamp start_stamp_;                                 // The stamp at the start of this process run.
  std::map<NodeId, std::uint64_t> forked_runs_;       // See ForkedRunOf.
  std::map<NodeId, std::uint64_t> old_release_runs_;  // Runs that do not support the floor.
  Micros replaced_until_ = 0;
  std::uint64_t rejoin_nonce_ = 0;  // Of the last query that Tick sent; 0 if none.
  Micros next_rejoin_query_at_ = 0;
};

}  // namespace cairn::replica
