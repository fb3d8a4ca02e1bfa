#pragma once
// What the parts of a replica share: the node's identity, its log, the state, the peers that it
// hears, whether it leads, the time, and what is to be done outside (Effects). The replica owns it;
// its parts (ClientRequests, Learner, Disks) refer to it.

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "api/trace.h"
#include "core/kv/state_machine.h"
#include "core/paxos/acceptor.h"
#include "core/paxos/election.h"
#include "core/paxos/leader.h"
#include "core/paxos/quorum.h"
#include "core/replica/effects.h"
#include "core/replica/members/contacts.h"
#include "core/replica/options.h"

namespace cairn::replica {

/// Why a replica has stopped. It then sends and does nothing, and the node must restart.
struct ExitReason {
  enum class Kind {
    /// P4: Effects::write has a new base. The driver commits it before the restart.
    kInstalled,
    /// P2: this node's digest at `slot` is not the quorum's. The driver moves the state, all else that is
    /// derived, and then that file to quarantine/. The next run replays, and fetches the agreed file.
    /// S2 and C3, with `slot` 0: a majority has another answer or digest. There is no file to replace then.
    kWrongState,
    /// R7: the data directory is an older copy, as a peer has confirmed on request. The node must begin
    /// anew as another incarnation.
    kStaleDisk,
  };
  Kind kind = Kind::kInstalled;
  Slot slot = 0;             ///< For kWrongState.
  std::string message = {};  ///< For kStaleDisk: a sentence for the log.
  NodeId peer = 0;           ///< For kStaleDisk: the node that has confirmed it.
};

struct Core {
  /// `state` is not owned. Requires: `state` has applied exactly head.decided blocks; `given` and
  /// `recovered` are as options.h says.
  Core(Options given, const Recovered& recovered, kv::StateMachine* state, Micros at);
  Core(const Core&) = delete;
  Core& operator=(const Core&) = delete;

  [[nodiscard]] const paxos::Log& log() const { return acceptor.log(); }
  [[nodiscard]] bool Formed() const { return log().decided() >= 1; }
  /// R7: a cluster forms once. A member that has lost its chain must not begin another one.
  [[nodiscard]] bool MustNotForm() const { return options.was_member && log().tip() == 0; }
  /// This node has no decided block, but others have some: it must learn, not lead.
  [[nodiscard]] bool BesideACluster() const { return !Formed() && GoalSlot() > 0; }
  /// The node that leads, as far as this one knows; 0 if none does.
  [[nodiscard]] NodeId LeaderHint() const;

  /// By the decided blocks; before block 1, the genesis' nodes.
  [[nodiscard]] const Members& members() const { return log().members(); }
  /// This node's incarnation, or the one in which the other node was last heard; 0: never.
  [[nodiscard]] Incarnation LifeOf(NodeId node) const {
    return node == options.self ? options.incarnation : election.IncarnationOf(node);
  }
  /// Whether the node is a voter, in that life.
  [[nodiscard]] bool Votes(NodeId node) const { return members().Votes(node, LifeOf(node)); }
  [[nodiscard]] bool IsPeer(NodeId node) const {
    return std::ranges::find(election.peers(), node) != election.peers().end();
  }
  /// Whether the node is this one, or is connected with it.
  [[nodiscard]] bool IsThere(NodeId node) const {
    return node == options.self || election.Linked(node, now);
  }
  /// Whether `counts(NodeId)` is true for a quorum of the table's voters. It is asked only about those that
  /// are there in the life that counts, this node included.
  template <typename Counts>
  [[nodiscard]] bool HasQuorum(const Members& table, const Counts& counts) const {
    return paxos::HasQuorum(table, [&](const Member& voter) {
      return IsThere(voter.id) && voter.VotesAs(LifeOf(voter.id)) && counts(voter.id);
    });
  }
  [[nodiscard]] bool HasLinkedQuorum() const {
    return HasQuorum(members(), [](NodeId /*node*/) { return true; });
  }

  [[nodiscard]] const Contacts& contacts() const { return contacts_; }
  /// Options::listed, as it was last set.
  [[nodiscard]] const std::vector<Member>& listed() const { return listed_; }
  void SetListed(std::vector<Member> listed);
  /// Makes the node a guest (contacts.h), for as long as it is heard and ahead.
  void Welcome(NodeId guest);
  /// Lets contacts() and the election's peers follow the log. No loop over those may be under way.
  void FollowMembers();
  void NoteRemoved(Slot slot);
  /// M3: whether this node's own chain has removed it, and the change needs its signature no longer.
  [[nodiscard]] bool IsRemovalDone() const;
  /// See Replica::removed.
  [[nodiscard]] Slot RemovedAt() const;

  /// The time that a quorum needs to answer, but at least `floor`.
  [[nodiscard]] Micros AtLeast(Micros floor) const {
    return std::max(floor, election.ToAQuorum(now));
  }
  [[nodiscard]] Micros ElectionTime() const { return AtLeast(options.timing.election / 2) * 2; }
  /// Returns the latest time of day that the clocks of a quorum of voters have reached, or 0 if too few
  /// voters were heard.
  [[nodiscard]] Micros QuorumTime() const;
  /// R11: the time that a leader gives the next block. It is this node's time of day if that is close to
  /// QuorumTime, and QuorumTime otherwise. If the chain is already ahead of that, block time runs at half
  /// speed until the clocks have caught up. It never goes back and never stands still.
  [[nodiscard]] Micros BlockTime() const;
  /// A random number less than `below`, or any number if `below` is 0. Only the seed determines it.
  std::uint64_t Random(std::uint64_t below);

  /// The greatest slot that any connected peer knows as decided.
  [[nodiscard]] Slot GoalSlot() const;
  /// The greatest base of a connected peer.
  [[nodiscard]] Slot GreatestBase() const;
  /// Voters that this node does not hear, or that do not hear it.
  [[nodiscard]] std::vector<NodeId> Missing() const;
  /// Connected voters whose incarnation differs from the one that the chain names (R7).
  [[nodiscard]] std::vector<NodeId> Forgetful() const;

  /// Sends a message that depends on this turn's write: it leaves after the sync.
  void Send(NodeId to, Message message);
  /// Sends a message that depends only on what is already durable: it leaves before the sync.
  void SendEarly(NodeId to, Message message);
  /// Sends a message that depends on the ballots and the members, but on no new block. It waits for a sync
  /// only if they have changed.
  void SendPastBlocks(NodeId to, Message message);
  /// Stops the replica. Requires: it has not stopped yet.
  void Exit(ExitReason reason);

  const Options options;
  kv::StateMachine* const machine;
  paxos::Acceptor acceptor;
  paxos::Election election;
  std::optional<paxos::Leader> leader;         ///< While this node leads.
  Effects effects;                             ///< Of the current turn.
  api::Refusal refusal = api::Refusal::kNone;  ///< Why the last message was refused, if it was.
  Micros now;                                  ///< Monotonic.
  Micros wall = 0;                             ///< The time of day.
  Micros paced_at = 0;  ///< When the newest block was sealed or adopted; for BlockTime.
  Micros beat_at = 0;   ///< When the last heartbeats were sent; 0: send them at once.
  Base base;            ///< Of the ledger. The log may still have older blocks in memory.
  std::optional<ExitReason> exit_reason;  ///< Set by Exit.
  bool lacks_cluster_key = false;  ///< This node's cluster file has no cluster key, or a wrong one.

 private:
  void ListContacts();

  std::uint64_t random_;
  std::vector<Member> listed_;
  std::vector<NodeId> guests_;
  Contacts contacts_;
  std::uint64_t followed_ = 0;  // Log::changes() of the contacts
  Slot told_removed_ = 0;
  Micros told_removed_until_ = 0;
};

}  // namespace cairn::replica
