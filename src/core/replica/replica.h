#pragma once
// The replica: the whole logic of one node, as pure code. Its caller says what happened (Tick,
// Step, Submit, Read), and it returns what is to be done (Effects). It has no clock, thread,
// socket, disk or log.
//
// A turn, as the node's driver and the simulator run it:
//
//     Tick, Step, Submit, Read …     think: any number of events
//     effects = TakeEffects()        the leader seals the queued requests
//     send effects.before_sync
//     commit effects.write           remember: one synced batch
//     OnDurable(&effects)            votes and decisions that depend on that batch
//     send effects.after_sync        speak
//     Apply(&effects)                apply decided blocks, as many as fit into a turn: no vote
//                                    waits for this
//     send effects.after_apply, effects.answers, serve effects.serve        speak
//     note effects.applied, sign effects.sign, keep effects.keep            prove
//     serve effects.serve_parts, store effects.file                         checkpoint files
//     effects.discard, effects.take, transfer().BaseToMove()                prune
//
// While a write that only appends is being committed, further turns may run. They skip the commit and
// OnDurable, and end when the commit does, or when AwaitsCommit says so.
//
// The replica itself contains roles and agreement: replica.cc (turn, time), roles.cc, dispatch.cc
// (which message goes to which handler), agreement.cc (the messages of src/core/paxos), sealing.cc (a
// leader's blocks and probe rounds), signers.cc (who signs heads), describe.cc (what people are told),
// manage.cc (calls of admins). Seven objects do the rest:
// ClientRequests takes a client's request to its answer, StateTransfer fetches blocks and checkpoints from
// peers and prunes, Fencing decides which senders count, Heads gathers signatures of the history, Handover
// finds a successor, MemberChanges adds and removes members, StateComparison finds a wrong state. They share
// Core, Disks (which disks are full) and StuckLinks (which links carry no blocks).

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "api/node_condition.h"
#include "api/status_report.h"
#include "core/paxos/candidate.h"
#include "core/replica/client_requests.h"
#include "core/replica/core.h"
#include "core/replica/disks.h"
#include "core/replica/fencing/fencing.h"
#include "core/replica/handover.h"
#include "core/replica/leadership.h"
#include "core/replica/members/member_changes.h"
#include "core/replica/proofs/heads.h"
#include "core/replica/proofs/statements.h"
#include "core/replica/resend_limiter.h"
#include "core/replica/retransmit_timer.h"
#include "core/replica/state_comparison.h"
#include "core/replica/stuck_links.h"
#include "core/replica/thrifty_quorum.h"
#include "core/replica/transfer/state_transfer.h"

namespace cairn::replica {

/// For so long after a follower has forwarded a write, it gets each block and decision at once. Otherwise it
/// may learn them only from a later block or heartbeat.
inline constexpr Micros kWatchedAfterWrite = 300'000;

class Replica {
 public:
  /// `machine` has applied exactly head.decided blocks; it is not owned.
  Replica(Options options, const RecoveredState& recovered, kv::StateMachine* machine, Micros now);
  Replica(const Replica&) = delete;
  Replica& operator=(const Replica&) = delete;

  /// Sets the time: `now` is monotonic, `wall` is the time of day. Call it before passing on queued
  /// messages, so that a node that was delayed does not take a peer for silent whose messages it
  /// has not yet read. Requires: `now` has not gone back.
  void Advance(Micros now, Micros wall);
  /// Sets the time like Advance (R11), and does what is due. Call it at least every ten
  /// milliseconds or so; more often does no harm.
  void Tick(Micros now, Micros wall);
  void Step(const Inbound& inbound);
  /// A put or delete of a client of this node. Exactly one answer will carry the token. Requires:
  /// the token is new, here and in Read.
  void Submit(Token token, Request request, api::UsersRevision checked_at = 0) {
    requests_.Submit(token, std::move(request), checked_at);
  }
  /// A linearizable read.
  void Read(Token token, std::string key, const Sender& sender = {}) {
    requests_.Read(token, std::move(key), sender);
  }

  /// A read without a key, confirmed by a quorum round like every other (R9). Once this node has
  /// applied the answer's slot, a read of its own state is linearizable.
  void FindReadPoint(Token token, const Author& author = {}) {
    requests_.FindReadPoint(token, author);
  }

  /// Asks how long a lease still lives, and may keep it alive (api/lease.h).
  void AskLease(Token token, const api::LeaseCall& lease, const Sender& sender = {}) {
    requests_.AskLease(token, lease, sender);
  }

  /// An admin names a wanted state of the cluster (api/manage.h).
  void Manage(Token token, const api::ManageCall& call, const Sender& sender = {}) {
    requests_.Manage(token, call, sender);
  }
  /// This node is about to stop: it hands over if it leads, and stands no more. It still votes and
  /// serves requests.
  void Leave();
  [[nodiscard]] bool leaving() const { return handover_.leaving(); }
  /// After Leave: whether another node leads, or the others can't go on without this one anyway.
  [[nodiscard]] bool HasLeft() const;

  /// Returns who may call this node, by the file and the applied users. Never null.
  [[nodiscard]] const access::CallerTablePtr& callers() const { return core_.callers; }
  void SetFileAccess(access::FileAccess file);
  /// Reports that the state has applied a read point, so that its users are current.
  void AdmitUsers();
  /// Returns true if the log has blocks after a change of users that is not applied yet.
  [[nodiscard]] bool HasBlocksBeyondUsers() const {
    const Slot change = core_.FirstUnappliedUserChange();
    return change != 0 && change < core_.log().tip();
  }
  /// Returns true if all peers that this node hears have applied the slot.
  [[nodiscard]] bool HavePeersApplied(Slot slot) const;

  /// Stands for election now, even if another node leads. Agreement must tolerate any number of
  /// candidates at any time, although R8 rarely lets a node stand. Does nothing without a vote.
  void Campaign();

  /// Sets what the disk has room for, as last measured. A node whose disk is full keeps its data
  /// and serves reads, but takes no new block, unless too few others have room (MayStoreBlock).
  void SetRoom(DiskSpace room);
  /// R6: reports that writes are no longer durable, the one in flight included. The replica then
  /// counts as down, and only signs heads of decided blocks, which a backup needs.
  void StopVoting();
  [[nodiscard]] bool has_stopped_voting() const { return has_stopped_voting_; }
  /// Sets whether the ledger's flushes are behind its commits, as last measured.
  void SetFlushBehind(bool is_behind) { disks_.backpressure().SetFlushBehind(is_behind); }
  [[nodiscard]] const Backpressure& backpressure() const { return disks_.backpressure(); }

  /// A peer says that this node was removed at that slot. This is advice: it changes no durable state, and
  /// counts only while the node hears no leader and no quorum.
  void NoteRemoved(Slot slot) { core_.OnRemovalNotice(slot); }
  /// The slot at which this node was removed, by its chain or by such advice; 0: it was not.
  [[nodiscard]] Slot removed() const { return core_.RemovedAt(); }
  [[nodiscard]] bool IsRemovalDone() const { return core_.IsRemovalDone(); }
  /// The members, and whom to dial. Compare the number before the first turn, and before messages are sent.
  /// A message may be for a node that is no peer any more: drop it.
  [[nodiscard]] const Contacts& contacts() const { return core_.contacts(); }
  [[nodiscard]] const Members& members() const { return contacts().members; }
  /// The cluster file was read again (Options::listed).
  void SetListed(std::vector<Member> listed) { core_.SetListed(std::move(listed)); }
  /// See Core::lacks_cluster_key.
  void SetLacksClusterKey(bool lacks) { core_.lacks_cluster_key = lacks; }

  /// The last commit took that long.
  void NoteSync(Micros took) { core_.election.NoteSync(took); }

  /// Clients of this node wait for changes. For so long, the leader tells it at once what is decided.
  void NoteWatched(Micros time) { watched_until_ = std::max(watched_until_, core_.now + time); }

  /// Signed heads: clients ask for them, and the driver passes on this node's signatures.
  [[nodiscard]] const Heads& heads() const { return heads_; }
  [[nodiscard]] Heads& heads() { return heads_; }
  /// Signed answers under a head. The driver lends its stored data to Statements::RunJobs.
  [[nodiscard]] const Statements& statements() const { return statements_; }
  [[nodiscard]] Statements& statements() { return statements_; }
  /// The driver reports the digest of the state here.
  [[nodiscard]] const StateComparison& comparison() const { return comparison_; }
  [[nodiscard]] StateComparison& comparison() { return comparison_; }
  /// Fetching and pruning: the driver reports its work on checkpoint files here.
  [[nodiscard]] const StateTransfer& transfer() const { return transfer_; }
  [[nodiscard]] StateTransfer& transfer() { return transfer_; }
  /// Which senders count, and the stamps and era that each message must carry (R7).
  [[nodiscard]] const Fencing& fencing() const { return fencing_; }
  [[nodiscard]] Fencing& fencing() { return fencing_; }

  /// Sets how many bytes of answers the network can take for the node now. Without room, the leader
  /// answers no more reads of that node until there is room again; other nodes do not wait for
  /// that. If this is never called for a node, there is no limit.
  void SetAnswerRoom(NodeId node, std::size_t bytes) { requests_.SetAnswerCapacity(node, bytes); }

  /// Sets whether the node has yet to receive a message that HasLargeBlocks. Call it before each Apply.
  void SetBlocksInTransit(NodeId node, bool any) { resends_.SetInTransit(node, any); }

  [[nodiscard]] Effects TakeEffects();
  /// The write of `effects`, if it has one, is durable. Adds to `effects->after_sync`.
  void OnDurable(Effects* effects);
  /// Whether a write is being committed, and TakeEffects must not be called before its OnDurable: a ballot,
  /// the members or an older block has changed meanwhile, too much has collected for the next write,
  /// or the commit has taken Timing::stall.
  [[nodiscard]] bool AwaitsCommit() const;
  /// The newest decided slot up to which the ledger has the decided blocks.
  [[nodiscard]] Slot DecidedOnDisk() const {
    return core_.acceptor.only_appended() ? LastToApply() : durable_.decided;
  }
  void Apply(Effects* effects);
  /// Set once the replica has stopped. The driver must then act on it, and restart the node.
  [[nodiscard]] const std::optional<ExitReason>& exit_reason() const { return core_.exit_reason; }
  /// Whether there is work that needs no further event: the driver must not sleep.
  [[nodiscard]] bool HasWork() const;
  /// Whether nothing is in progress and there was no election for a while: if nothing happens, the
  /// next tick may wait until NextHeartbeat.
  [[nodiscard]] bool IsIdle() const;
  /// When an idle node sends its heartbeats, by the clock of Tick. A tick sends them sooner if the
  /// usual time between heartbeats is over. So each idle node answers the first heartbeat that wakes
  /// it, and all of them soon wake at the same time.
  [[nodiscard]] Micros NextHeartbeat() const {
    return core_.last_heartbeat_at + 5 * core_.options.timing.heartbeat / 2;
  }
  /// Whether the leader waits for more requests: it will have work within a millisecond.
  [[nodiscard]] bool IsBatching() const;
  /// Whether the leader will have work within a millisecond, unless another write arrives.
  [[nodiscard]] bool AwaitsPause() const {
    return core_.leader && pause_at_ && core_.now < *pause_at_;
  }

  [[nodiscard]] api::ReplicaStatus Report() const;
  /// It copies the table: call it for a status, not in each turn.
  [[nodiscard]] api::MembersStatus ReportMembers() const;
  /// The voters whose vote is known to survive the loss of any other node. Only these may be reported as voting.
  [[nodiscard]] Incarnations ConfirmedVoters() const;
  [[nodiscard]] std::vector<api::QueueEntry> Queue() const { return requests_.DescribeQueue(); }
  /// Whether this node has heard the other one lately.
  [[nodiscard]] bool Hears(NodeId node) const { return core_.election.Heard(node, core_.now); }
  /// The node that leads, as far as this one knows; 0 if none does.
  [[nodiscard]] NodeId LeaderHint() const { return core_.LeaderHint(); }
  /// Whether this node will learn what is decided: a leader's blocks arrive, and its disk takes them.
  [[nodiscard]] bool Learns() const {
    const NodeId leader = LeaderHint();
    return leader != 0 && !stuck_links_.IsStuck(leader, core_.options.self) &&
           disks_.MayStoreBlock() && !backpressure().IsHung();
  }
  /// Returns the greatest read point that this node may serve. A slot alone is not enough: after
  /// nodes were put back to old copies, this node may have applied another block at that slot.
  [[nodiscard]] Slot ReadableSlot() const {
    return std::min(core_.machine->applied(),
                    core_.leader ? core_.log().tip() : core_.MatchedSlot());
  }
  /// Whether this node has no leader, and knows of a voter that has decided another chain.
  [[nodiscard]] bool IsForked() const { return ForkedVoter() != 0; }
  [[nodiscard]] bool leading() const { return core_.leader.has_value(); }
  [[nodiscard]] bool IsVoter() const;
  [[nodiscard]] const paxos::Acceptor& acceptor() const { return core_.acceptor; }
  [[nodiscard]] const Base& base() const { return core_.base; }
  /// Why the last message given to Step was refused, if it was.
  [[nodiscard]] api::Refusal refusal() const { return core_.refusal; }
  /// How this node last became leader.
  [[nodiscard]] const Leadership& leadership() const { return leadership_; }
  /// Nodes that, as this leader knows, have durably accepted the block; bit i: node i.
  [[nodiscard]] std::uint32_t AcceptedBy(Slot slot) const;
  /// The last heartbeat of the node; null if there was none.
  [[nodiscard]] const paxos::Heartbeat* LastOf(NodeId node) const {
    return core_.election.Last(node);
  }
  /// The time in which the node mostly answers; 0 if that was not measured.
  [[nodiscard]] Micros ToAndFrom(NodeId node) const { return core_.election.ToAndFrom(node); }

 private:
  /// Acts on the verdict of Fencing, and returns whether the message is accepted.
  [[nodiscard]] bool Accepts(const Inbound& inbound);
  void Dispatch(const Inbound& inbound);
  /// Moves the messages that depend on no unwritten change to `messages`.
  void TakeMessages(std::vector<Outbound>* messages);
  void HandOver(Effects* effects);
  /// Sends Accepted for the durable blocks, if the leader waits for it.
  void Acknowledge();
  [[nodiscard]] bool ShouldStoreDecided() const;
  void HandOnRequests();
  void FollowMembers();
  /// Whether this life is over: the replica sends and does nothing.
  [[nodiscard]] bool Ended() const { return core_.exit_reason.has_value(); }

  // Roles (roles.cc) and heartbeats (replica.cc).
  void KeepLeading();
  void ConsiderElection();
  void BeginElection();
  void SendPrepares();
  void StopLeading();
  /// Stops leading, and stops standing for election.
  void StepDown();
  void SendHeartbeats();
  [[nodiscard]] paxos::Heartbeat Beat() const;
  [[nodiscard]] bool IsSatisfied() const;
  [[nodiscard]] bool Doubted() const { return has_stopped_voting_ || fencing_.SuspectedBy() != 0; }

  // Agreement (agreement.cc).
  void OnHeartbeat(NodeId from, Incarnation incarnation, const paxos::Heartbeat& heartbeat);
  void OnPrepare(NodeId from, Incarnation incarnation, const paxos::Prepare& prepare);
  void OnPromise(NodeId from, Incarnation incarnation, const paxos::Promise& promise);
  void OnRefuse(NodeId from, Incarnation incarnation, const paxos::Refuse& refuse);
  void OnAcceptSync(NodeId from, Incarnation incarnation, const paxos::AcceptSync& sync);
  void OnAccept(NodeId from, Incarnation incarnation, const paxos::Accept& accept);
  void OnAccepted(NodeId from, Incarnation incarnation, const paxos::Accepted& accepted);
  void OnBehind(NodeId from, Incarnation incarnation, const paxos::Behind& behind);
  void AnswerBehind(NodeId from, const paxos::Behind& behind);
  void AnswerDeferredBehinds();
  void OnBlocks(NodeId from, const paxos::Blocks& blocks);
  void OnBase(NodeId from, const Base& base);
  void OnProbe(NodeId from, Incarnation incarnation, const paxos::Probe& probe);
  void OnProbeAck(NodeId from, Incarnation incarnation, const paxos::ProbeAck& ack);
  void AnswerLeader(NodeId leader, const Ballot& ballot, paxos::Verdict verdict);
  [[nodiscard]] Micros RepeatAfter() const;
  void SayBehind(NodeId leader, const Ballot& ballot);
  [[nodiscard]] bool MayPromise() const;
  /// R9: whether this node's promise may count as the confirmation of a read.
  [[nodiscard]] bool MayConfirmReads() const;
  void WeighPromises();
  /// False if the blocks do not fit this node's chain or disk.
  [[nodiscard]] bool LearnFromPromise(NodeId node);
  void BecomeLeader(NodeId best);
  void BringUp(NodeId follower, const paxos::Promise& promise);
  /// Sends the blocks after slot `known`, which the follower has.
  void BringUp(NodeId follower, Slot known);
  /// Sends an Accept or an AcceptSync.
  void SendBlocks(NodeId follower, Message message);
  void AskAll();
  void SpreadBlocks();
  void SpreadProbe();
  void ProposeForming();
  /// Raises an older cluster to Options::floor.
  void ProposeFloor();
  void ProposeReadmission();
  void ProposePruning();
  void ExtendForCluster(Request request);
  bool NoteRound(const Ballot& ballot);
  void CountVotes();
  /// R5: sends this leader's own vote to the followers whose clients wait for a write.
  void AnnounceVote();
  void DecideWithLeader();
  void TryEndProbe();

  // Calls of admins, and handing over (manage.cc).
  /// Called in each turn of a leader for each open call, once a quorum has confirmed the leader and
  /// the state has all that was decided then. Returns the answer; nothing keeps the call open.
  [[nodiscard]] std::optional<api::Answer> Pursue(const Reads::Pending& call);
  [[nodiscard]] std::optional<api::Answer> PursueUpgrade(const Reads::Pending& call);
  [[nodiscard]] std::optional<api::Answer> PursueRetention(const Reads::Pending& call);
  [[nodiscard]] std::optional<api::Answer> PursueMembers(const Reads::Pending& call);
  void ProposeMembers();
  void RunHandover();
  void OnTakeOver(NodeId from, Incarnation incarnation, const paxos::TakeOver& offer);

  // Who signs heads (signers.cc).
  void ProposeSigners();
  /// Whether an acceptor takes what the blocks say of signers.
  [[nodiscard]] bool MayIdentify(std::span<const BlockPtr> blocks) const;

  // Blocks and rounds of a leader (sealing.cc).
  [[nodiscard]] bool MaySeal() const;
  /// The next block of the leader's log.
  BlockPtr Seal(std::vector<Request> requests);
  void SealBlocks();
  /// Whether clients of the node wait for changes.
  [[nodiscard]] bool IsWatched(NodeId node) const;
  /// Tells watched followers what is decided, unless the next block or decision does so in a moment.
  void TellWatched();
  /// Sends all followers the blocks and the decision that they lack, once writes have paused.
  void AnnounceAfterPause();
  void SendDecided(bool to_watched);
  void StartProbe();
  /// Applies as many decided blocks as fit into a turn. It stops where the state is to be captured.
  void ApplyDecided(Effects* effects);
  /// R6: a block is applied only when it is decided and durable here.
  [[nodiscard]] Slot LastToApply() const { return std::min(core_.log().decided(), durable_.tip); }
  [[nodiscard]] bool MustApply() const {
    return core_.machine->applied() < LastToApply() && !core_.machine->MayWait();
  }

  // For people (describe.cc).
  [[nodiscard]] api::NodeCondition Assess() const;
  /// See api::ReplicaStatus::obstacle.
  [[nodiscard]] std::string DescribeObstacle() const;
  /// Updates awaited_slot_ and awaited_since_.
  void TrackProgress();
  /// Returns the voter that IsForked refers to, or 0.
  [[nodiscard]] NodeId ForkedVoter() const;
  /// Whether this node leads, but blocks that reads wait for can't be decided on full disks.
  [[nodiscard]] bool StuckOnFullDisks() const;

  Core core_;
  Disks disks_;
  ClientRequests requests_;
  StateComparison comparison_;
  StateTransfer transfer_;
  Heads heads_;
  Statements statements_{core_, heads_, comparison_};
  Fencing fencing_;
  StuckLinks stuck_links_{core_};
  Handover handover_{core_, disks_, stuck_links_};
  MemberChanges changes_{core_, heads_, requests_.lease_times()};

  LedgerHead durable_;                   // of the last write that is durable
  Micros idle_from_;                     // Without another write, the disk is idle from then on.
  std::optional<Micros> writing_since_;  // set from TakeEffects with a write until its OnDurable
  std::optional<paxos::Candidate> candidate_;
  ResendLimiter resends_;
  ThriftyQuorum block_quorum_;
  ThriftyQuorum probe_quorum_;
  std::uint64_t probe_at_tick_ = 0;        // the number of the probe round at the last tick
  std::map<NodeId, Slot> sent_;            // a leader's: the last slot sent to each follower
  std::map<NodeId, Micros> forwarded_at_;  // when each follower last forwarded a write
  std::set<NodeId> awaiting_vote_;  // followers whose forwarded writes may not be durable yet
  std::optional<Micros> pause_at_;  // when writes count as paused after the last decision
  std::uint64_t greatest_round_;
  NodeId ack_to_ = 0;  // the leader that gets an Accepted once the write is durable
  Leadership leadership_;
  std::uint64_t contacts_number_ = core_.contacts().generation;  // that `sent_` follows
  Micros leads_since_ = 0;
  Slot beat_decided_ = 0;  // the decided slot that the last heartbeats named
  Slot told_decided_ = 0;  // the one that watched followers know, as a leader
  Slot decided_at_promise_ = core_.log().decided();
  Slot awaited_slot_ = 0;  // The newest block that this node knew of at awaited_since_.
  Micros awaited_since_ = core_.now;
  Micros watched_until_ = 0;
  Ballot followed_;  // the leader's ballot at the last tick
  Micros followed_since_ = 0;
  Micros next_prepare_ = 0;       // when a candidate repeats its Prepare, which may have been lost
  Micros prepare_pause_ = 0;      // the pause after the next Prepare
  Micros next_stand_ = 0;         // no election before this time
  unsigned tries_ = 0;            // elections since there was a leader
  Micros hopeful_until_ = 0;      // until then a candidate with this node's promise may win
  Micros unsupported_since_ = 0;  // 0: supported
  Micros unled_since_ = 0;        // 0: no reason to stand for election
  RetransmitTimer behind_;        // of Behind and Accepted, as a follower
  RetransmitTimer accepted_;
  RetransmitTimer tip_said_;  // behind the blocks, as a leader
  bool was_satisfied_ = false;
  bool has_stopped_voting_ = false;
};

}  // namespace cairn::replica
