#pragma once
// The leader's side of a change of members (R12, base/common/members.h). It keeps no state about a change: the
// table says what is left to do, so the next leader goes on where this one has stopped.
//
//   add       one record: the node is joining, or a learner
//   promote   one record makes a learner joining. A joining node gets its vote by another one, as soon as
//             it and a quorum of the new voters have all decided blocks. That block also names its signing
//             key, which the next leader may never hear
//   update    one record
//   remove    one record; for a voter, as soon as a quorum of the rest has all decided blocks
//
// A record that adds or removes a voter leaves the change open. The leader closes it with one more
// record, when verifiers can be led to the new voters' keys (heads.h). A quorum that accepts that record
// knows durably that the change is decided, and never needs the old voters again.
//
// No node gets its first vote while the cluster file of a connected voter lacks the cluster key: after a disk
// loss, that voter could form a second cluster. A voter that is down checks its file when it starts
// (node/peer_plan.h). Readmissions do not wait for the key.
//
// This class decides; the replica seals and hands over. member_refusals.h has the reasons to refuse.

#include <optional>
#include <string>
#include <vector>

#include "api/answer.h"
#include "api/manage.h"
#include "core/replica/core.h"
#include "core/replica/leases/lease_times.h"
#include "core/replica/proofs/heads.h"

namespace cairn::replica {

class MemberChanges {
 public:
  /// None of them is owned.
  MemberChanges(Core& core, const Heads& heads, const LeaseTimes& leases)
      : core_(core), heads_(heads), leases_(leases) {}

  /// At most one of these is set. If none is, the call waits.
  struct Step {
    std::optional<api::Answer> answer = {};
    std::optional<Request> record = {};  ///< To be sealed alone, as the next block.
    bool hands_over = false;             ///< Another node must lead first.
  };
  /// Requires: this node leads, and the call changes members. `since` is the time of its arrival.
  [[nodiscard]] Step Pursue(const api::ManageCall& call, const Author& author, Micros since);

  /// Whether a change is open, or a node is joining.
  [[nodiscard]] bool HasWork() const;
  /// The requests of the block that closes the open change, or gives a joining node its vote; none unless it
  /// is due. Requires: this node leads.
  [[nodiscard]] std::vector<Request> NextBlock();
  /// Whether a quorum of the voters has all decided blocks, if that node counts in its present life. Always
  /// true below the gate. Requires: this node leads.
  [[nodiscard]] bool HasQuorumToReadmit(NodeId node);

  /// Whether a block that names members waits to be decided or applied.
  [[nodiscard]] bool InFlight() const;
  /// Whether the leader seals no writes for a moment, so that a slower node can reach its decided slot.
  [[nodiscard]] bool HoldsBlocks() const { return core_.now < holds_until_; }
  /// See api::MembersStatus::waits.
  [[nodiscard]] std::string Waits() const;

 private:
  [[nodiscard]] Step Add(const api::ManageCall& call, const Author& author) const;
  [[nodiscard]] Step Promote(const api::ManageCall& call, const Author& author, Micros since) const;
  [[nodiscard]] Step Update(const api::ManageCall& call, const Author& author) const;
  [[nodiscard]] Step Remove(const api::ManageCall& call, const Author& author);
  [[nodiscard]] Step RemoveVoter(const Members& after, NodeId node, const Author& author);
  /// The refusal of a second change.
  [[nodiscard]] Step Busy() const;

  /// The connected voters whose cluster files lack the cluster key.
  [[nodiscard]] std::vector<NodeId> VotersWithoutKey() const;
  /// Whether this leader may seal a table at all.
  [[nodiscard]] bool MaySealTable() const;
  [[nodiscard]] bool MayChangeVoters() const;
  /// Whether the node has accepted this leader's log up to the decided slot, but for `slack` blocks.
  [[nodiscard]] bool HasLog(NodeId node, Slot slack) const;
  /// Whether a pause in the writes helps the member to get there.
  [[nodiscard]] bool IsNear(NodeId node) const;
  /// R12: whether a quorum of `after` is there and has the log, and also `added` unless that is 0.
  [[nodiscard]] bool HaveLog(const Members& after, NodeId added) const;
  /// The same. If it is false, the leader helps it to become true. Requires: `added` is 0 or IsNear.
  [[nodiscard]] bool MakeReady(const Members& after, NodeId added);
  /// Has voters repeat an Accepted that may have been lost.
  void AskAgain(const Members& after);
  /// The decided table, with the node as a voter in its present life.
  [[nodiscard]] Members WithVote(NodeId node) const;

  Core& core_;
  const Heads& heads_;
  const LeaseTimes& leases_;
  Micros holds_until_ = 0;
  Micros next_hold_ = 0;
  Micros next_question_ = 0;
};

}  // namespace cairn::replica
