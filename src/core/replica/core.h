#pragma once
// The state that all parts of a replica share: the node's identity, log and state machine, its view
// of the peers, its role, the clocks, and the pending Effects. Replica owns the Core, and its parts
// (ClientRequests, StateTransfer, Disks and others) hold references to it.
//
// The "driver" is the node or simulator that does the replica's I/O (effects.h). Labels such as R7,
// M3, P2 and C3 name the rules in docs/internals/consensus.md.

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "api/trace.h"
#include "core/access/caller_table.h"
#include "core/kv/state_machine.h"
#include "core/paxos/acceptor.h"
#include "core/paxos/election.h"
#include "core/paxos/leader.h"
#include "core/paxos/quorum.h"
#include "core/replica/effects.h"
#include "core/replica/members/contacts.h"
#include "core/replica/options.h"

namespace cairn::replica {

/// Why a replica has stopped. A stopped replica does nothing more, and the node must restart.
struct ExitReason {
  enum class Kind {
    /// Effects::write installs a new base (P4). The driver commits it before the restart.
    kInstalled,
    /// This node's checkpoint at `slot` differs from the quorum's (P2). The driver quarantines the
    /// state, all other derived data, and then that checkpoint file. The next run replays and
    /// fetches the agreed file. If a majority contradicts a statement (S2 in statements.h) or a
    /// state digest (C3, C4) instead, `slot` is 0 and no file is replaced.
    kWrongState,
    /// R7: a peer has confirmed that the data directory is an old copy. The node must start over as
    /// a new incarnation.
    kStaleDisk,
  };
  Kind kind = Kind::kInstalled;
  Slot slot = 0;             ///< For kWrongState.
  std::string message = {};  ///< For kStaleDisk: the text to log.
  NodeId peer = 0;           ///< For kStaleDisk: the peer that confirmed it.
};

struct Core {
  /// `state` is not owned. Requires: `state` has applied exactly `recovered.head.decided` blocks,
  /// and `opts` and `recovered` meet the conditions in options.h.
  Core(Options opts, const RecoveredState& recovered, kv::StateMachine* state, Micros start_time);
  Core(const Core&) = delete;
  Core& operator=(const Core&) = delete;

  [[nodiscard]] const paxos::Log& log() const { return acceptor.log(); }
  [[nodiscard]] bool IsFormed() const { return log().decided() >= 1; }
  /// R7: a cluster forms once. A member that has lost its chain must not begin another one.
  [[nodiscard]] bool MustNotForm() const { return options.was_member && log().tip() == 0; }
  /// Whether peers have decided blocks and this node has none. It must then catch up, not lead.
  [[nodiscard]] bool MissedForming() const { return !IsFormed() && MaxPeerDecided() > 0; }
  /// Returns the leader as far as this node knows, or 0 if there is none.
  [[nodiscard]] NodeId LeaderHint() const;
  /// Returns the slot up to which hashes have shown that this log equals the leader's.
  [[nodiscard]] Slot MatchedSlot() const;

  /// Returns the members according to the decided blocks, or the genesis nodes before block 1.
  [[nodiscard]] const Members& members() const { return log().members(); }
  /// Returns the node's incarnation (for a peer, the last one heard), or 0 if it is unknown.
  [[nodiscard]] Incarnation IncarnationOf(NodeId node) const {
    return node == options.self ? options.incarnation : election.IncarnationOf(node);
  }
  /// Whether the node is a voter in its current incarnation.
  [[nodiscard]] bool Votes(NodeId node) const {
    return members().IsVoter(node, IncarnationOf(node));
  }
  [[nodiscard]] bool IsPeer(NodeId node) const {
    return std::ranges::find(election.peers(), node) != election.peers().end();
  }
  /// Returns true for this node itself and for peers whose link works in both directions.
  [[nodiscard]] bool IsConnected(NodeId node) const {
    return node == options.self || election.Linked(node, now);
  }
  /// Whether `counts(NodeId)` is true for a quorum of the table's voters. Only connected voters in
  /// their voting incarnation are considered, this node included.
  template <typename Counts>
  [[nodiscard]] bool HasQuorum(const Members& table, const Counts& counts) const {
    return paxos::HasQuorum(table, [&](const Member& voter) {
      return IsConnected(voter.id) && voter.VotesAs(IncarnationOf(voter.id)) && counts(voter.id);
    });
  }
  [[nodiscard]] bool HasConnectedQuorum() const {
    return HasQuorum(members(), [](NodeId /*node*/) { return true; });
  }

  [[nodiscard]] const Contacts& contacts() const { return contacts_; }
  /// Returns the nodes of the cluster file (see Options::listed), as last set.
  [[nodiscard]] const std::vector<Member>& listed() const { return listed_; }
  void SetListed(std::vector<Member> listed);
  /// Adds a guest (contacts.h), which stays a peer while it is heard and ahead of this node.
  void AddGuest(NodeId guest);
  /// Updates contacts() and election.peers() from the log. Invalidates iterators into both.
  void UpdateContacts();
  void OnRemovalNotice(Slot slot);
  /// M3: whether this node's chain has removed it, and the change no longer needs its signature.
  [[nodiscard]] bool IsRemovalDone() const;
  /// Returns the slot at which the chain or a peer's notice says this node was removed, or 0.
  [[nodiscard]] Slot RemovedAt() const;

  /// Builds `callers` from the file and the applied users.
  void RebuildCallers(access::FileAccess file, bool admits_users);
  /// Returns the slot of the first unapplied block that changes users, or 0.
  [[nodiscard]] Slot FirstUnappliedUserChange() const;

  /// Returns the round-trip time to a quorum, but at least `floor`.
  [[nodiscard]] Micros QuorumRttAtLeast(Micros floor) const {
    return std::max(floor, election.ToAQuorum(now));
  }
  [[nodiscard]] Micros ElectionTimeout() const {
    return QuorumRttAtLeast(options.timing.election / 2) * 2;
  }
  /// Returns the latest wall time that the clocks of a quorum of voters have reached, or 0 if too
  /// few voters were heard.
  [[nodiscard]] Micros QuorumWallTime() const;
  /// R11: returns the timestamp for the leader's next block: this node's wall time if it is close
  /// to QuorumWallTime, and QuorumWallTime otherwise. While the chain is ahead of that time, block
  /// time advances at half speed, so it never goes back and never stands still.
  [[nodiscard]] Micros BlockTime() const;
  /// Returns a number less than `below` (any number if that is 0), determined only by the seed.
  std::uint64_t Random(std::uint64_t below);

  /// Returns the greatest slot that a connected peer knows as decided.
  [[nodiscard]] Slot MaxPeerDecided() const;
  /// Returns the greatest base slot among the connected peers.
  [[nodiscard]] Slot MaxPeerBase() const;
  /// Returns the voters that are not connected.
  [[nodiscard]] std::vector<NodeId> MissingVoters() const;
  /// Returns the connected voters whose incarnation differs from the one in the chain (R7).
  [[nodiscard]] std::vector<NodeId> VotersToReadmit() const;

  /// Sends a message that depends on this turn's write: it leaves after the sync.
  void Send(NodeId to, Message message);
  /// Sends a message that depends only on what is already durable: it leaves before the sync.
  void SendEarly(NodeId to, Message message);
  /// Sends a message that depends on the ballots and the members, but on no new block. It waits for
  /// the sync only if this turn did more than append blocks.
  void SendAheadOfBlocks(NodeId to, Message message);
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
  Micros wall = 0;                             ///< Wall-clock time.
  Micros last_block_at = 0;      ///< When the newest block was sealed or adopted; for BlockTime.
  Micros last_heartbeat_at = 0;  ///< When the last heartbeats were sent; 0: send them at once.
  Base base;  ///< The ledger's base. The in-memory log may still have older blocks.
  std::optional<ExitReason> exit_reason;
  bool lacks_cluster_key = false;  ///< The cluster file has no cluster key, or a wrong one.
  access::CallerTablePtr callers;

 private:
  void RebuildContacts();

  std::uint64_t caller_tables_ = 0;  // The number of tables built.
  std::uint64_t random_state_;
  std::vector<Member> listed_;
  std::vector<NodeId> guests_;
  Contacts contacts_;
  std::uint64_t seen_log_changes_ = 0;  // Log::changes() when contacts_ was built.
  Slot removal_notice_slot_ = 0;
  Micros removal_notice_expiry_ = 0;
};

}  // namespace cairn::replica
