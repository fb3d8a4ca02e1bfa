#pragma once
// The leader: phase 2 of one ballot. It records how far each node has accepted the log, and says
// what is decided (R5) and whether reads may be answered (R9).

#include <map>
#include <optional>
#include <set>
#include <utility>

#include "base/common/ballot.h"
#include "core/paxos/log.h"
#include "core/paxos/message.h"

namespace cairn::paxos {

class Leader {
 public:
  /// `adopted_tip`: the tip of the log that the ballot began with.
  Leader(Ballot ballot, Slot adopted_tip) : ballot_(ballot), adopted_tip_(adopted_tip) {}

  [[nodiscard]] const Ballot& ballot() const { return ballot_; }

  /// The node (in this life of its directory) has durably accepted the log up to `tip`.
  void OnAccepted(NodeId node, Incarnation incarnation, Slot tip);
  /// Whether the node has accepted anything of this ballot, under this incarnation.
  [[nodiscard]] bool HasAnswered(NodeId node, Incarnation incarnation) const;
  /// How far the node is known to have accepted the log; 0 if nothing is known.
  [[nodiscard]] Slot AcceptedBy(NodeId node, Incarnation incarnation) const;
  /// The newest slot that is decided. For each block, only the voters by the log before it count
  /// (R12); block 1, which forms the cluster, needs all of them (R7). This node must have the block
  /// durably, whether it counts or not.
  [[nodiscard]] Slot Tally(const Log& log) const;

  /// R5: returns the slot of this leader's own vote if the node can decide with it, and 0 if not or if
  /// it was announced before. From now on, reads take that slot into account.
  [[nodiscard]] Slot Announce(NodeId node, const Log& log);
  /// Whether the node may know more as decided than this leader does.
  [[nodiscard]] bool MayBeAhead(NodeId node, const Log& log) const;
  /// R9: the greatest slot that any node may know as decided in this ballot.
  [[nodiscard]] Slot ReadPoint(const Log& log) const;

  /// Whether all that it adopted is decided, and so every write that an older leader answered (R9).
  [[nodiscard]] bool Ready(const Log& log) const { return log.decided() >= adopted_tip_; }

  /// Whether all that it adopted is decided and applied.
  [[nodiscard]] bool HasApplied(const Log& log, Slot applied) const {
    return Ready(log) && applied >= adopted_tip_;
  }

  // One round of confirmation for all reads that wait (R9).
  /// Begins a round and returns its number. Requires: none is under way.
  std::uint64_t StartProbe();
  [[nodiscard]] bool ProbeUnderWay() const { return !probe_acks_.empty(); }
  [[nodiscard]] std::uint64_t probe() const { return probe_; }
  void OnProbeAck(NodeId node, Incarnation incarnation, const ProbeAck& ack, const Log& log);
  /// Ends the round if the voters that are decided now have confirmed it, and no node can have been
  /// ahead of `log` when it began. Returns a slot that its reads must wait for.
  [[nodiscard]] std::optional<Slot> TryEndProbe(const Log& log);
  /// Whether a read from that node needs no round: the node had still promised this ballot after the read
  /// arrived, and the node and this leader are a quorum.
  [[nodiscard]] bool IsConfirmedBy(NodeId node, Incarnation incarnation, const Ballot& promised,
                                   const Log& log) const;

 private:
  Ballot ballot_;
  Slot adopted_tip_;
  // For the old and the new incarnation of a node: the log says which one counts.
  std::map<NodeId, std::map<Incarnation, Slot>> accepted_;
  std::map<NodeId, Slot> announced_;
  // By node: when the round began, the node had decided no later slot by itself.
  std::map<NodeId, Slot> probe_bounds_;
  std::uint64_t probe_ = 0;
  std::set<std::pair<NodeId, Incarnation>> probe_acks_;  // empty: no round under way
};

}  // namespace cairn::paxos
