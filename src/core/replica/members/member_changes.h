#pragma once
// The leader's side of a membership change (R12, base/common/members.h). It keeps no state about a
// change: the member table shows what is left to do, so the next leader can continue.
//
//   add       one record makes the node a joining node or a learner
//   promote   one record turns a learner into a joining node. A second record gives a joining node
//             its vote once it and a quorum of the new voters have all decided blocks. That block
//             also names its signing key, which the next leader may never hear
//   update    one record
//   remove    one record; for a voter, once a quorum of the rest has all decided blocks
//
// A record that adds or removes a voter leaves the change open. The leader closes it with another
// record once verifiers can reach the new voters' keys (heads.h). A quorum that accepts the closing
// record knows durably that the change is decided, and never needs the old voters again.
//
// No node gets its first vote while a connected voter's cluster file lacks the cluster key: after a
// disk loss, that voter could form a second cluster. A voter that is down checks its file when it
// starts (node/peer_plan.h). Readmissions do not wait for the key.
//
// This class only decides; Replica seals and hands over. member_refusals.h has the error answers.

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
  /// No argument is owned.
  MemberChanges(Core& core, const Heads& heads, const LeaseTimes& leases)
      : core_(core), heads_(heads), leases_(leases) {}

  /// The next step for a call. At most one field is set; if none is, the call waits.
  struct Step {
    std::optional<api::Answer> answer = {};
    std::optional<Request> record = {};  ///< To be sealed alone, as the next block.
    bool needs_handover = false;         ///< Another node must lead first.
  };
  /// Returns the next step for an admin call, and must be called each turn until that step is an
  /// answer. Requires: this node leads, and the call changes members.
  [[nodiscard]] Step HandleCall(const api::ManageCall& call, const Author& author,
                                Micros arrived_at);

  /// Whether a change is open, or a node is joining.
  [[nodiscard]] bool HasWork() const;
  /// Returns the requests of the block that closes the open change or gives a joining node its
  /// vote; empty if no such block is due. Requires: this node leads.
  [[nodiscard]] std::vector<Request> NextBlock();
  /// Whether the node, in its current incarnation, and a quorum of the voters have all decided
  /// blocks. Always true if the chain has no member table. Requires: this node leads.
  [[nodiscard]] bool HasQuorumToReadmit(NodeId node);

  /// Whether a block that names members waits to be decided or applied.
  [[nodiscard]] bool InFlight() const;
  /// Whether the leader has briefly stopped sealing writes, so that a slow node can catch up.
  [[nodiscard]] bool IsPausingWrites() const { return core_.now < pause_until_; }
  /// Describes what the current change waits for (api::MembersStatus::waits); empty if none.
  [[nodiscard]] std::string DescribeWait() const;

 private:
  [[nodiscard]] Step Add(const api::ManageCall& call, const Author& author) const;
  [[nodiscard]] Step Promote(const api::ManageCall& call, const Author& author,
                             Micros arrived_at) const;
  [[nodiscard]] Step Update(const api::ManageCall& call, const Author& author) const;
  [[nodiscard]] Step Remove(const api::ManageCall& call, const Author& author);
  [[nodiscard]] Step RemoveVoter(const Members& after, NodeId node, const Author& author);
  /// Refuses a call because another change is open.
  [[nodiscard]] Step RefuseAsBusy() const;

  /// Returns the connected voters whose cluster files lack the cluster key.
  [[nodiscard]] std::vector<NodeId> VotersWithoutKey() const;
  [[nodiscard]] bool MaySealTable() const;
  [[nodiscard]] bool MayChangeVoters() const;
  /// Whether the node has accepted this leader's log to within `slack` blocks of the decided slot.
  [[nodiscard]] bool HasLog(NodeId node, Slot slack) const;
  /// Whether the member is close enough that a pause in the writes would let it catch up.
  [[nodiscard]] bool IsNearlyCaughtUp(NodeId node) const;
  /// R12: whether `added` (unless 0) and a quorum of `after` are connected and have the log.
  [[nodiscard]] bool QuorumHasLog(const Members& after, NodeId added) const;
  /// Returns QuorumHasLog. If that is false, prompts the voters and may pause the writes. Requires:
  /// `added` is 0 or nearly caught up.
  [[nodiscard]] bool EnsureQuorumHasLog(const Members& after, NodeId added);
  /// Prompts voters to repeat an Accepted that may have been lost.
  void RequestAccepted(const Members& after);
  /// Returns the decided table with the node as a voter in its current incarnation.
  [[nodiscard]] Members WithVote(NodeId node) const;

  Core& core_;
  const Heads& heads_;
  const LeaseTimes& leases_;
  Micros pause_until_ = 0;
  Micros next_pause_at_ = 0;
  Micros next_request_at_ = 0;
};

}  // namespace cairn::replica
