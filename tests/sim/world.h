#pragma once
// A whole cluster on one thread: real replicas and engines, virtual time, a network that loses, delays,
// duplicates, reorders and cuts, and disks that keep only what was synced. One seed decides
// everything; the same seed gives the same trace.
//
// Invariants are checked after every step; failure() returns a breach as a sentence.

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <ostream>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "base/common/node_map.h"
#include "core/engine/clients.h"
#include "core/kv/table.h"
#include "core/replica/lane.h"
#include "core/replica/replica.h"
#include "sim/agenda.h"
#include "sim/checkpoint_maker.h"
#include "sim/disk.h"
#include "sim/era.h"
#include "sim/hardship.h"
#include "sim/invariants.h"
#include "sim/labour.h"
#include "sim/node.h"
#include "sim/random.h"
#include "sim/roll.h"
#include "sim/situations.h"

namespace cairn::sim {

struct WorldOptions {
  std::uint64_t seed = 1;
  std::size_t nodes = 5;  ///< The founders.
  std::size_t spares =
      0;  ///< Machines with the next ids, as far as ids go. They begin switched off.
  bool link_keys = false;  ///< The nodes have keys on their links, and refuse retired ones.
  double loss = 0;
  double duplication = 0;
  Micros delay_min = 100;
  Micros delay_max = 1'000;  ///< Uneven delays reorder messages.
  double straggling = 0;     ///< The share of messages that take up to a second longer.
  Micros sync_min = 100;
  Micros sync_max = 500;
  std::size_t recent_blocks = 256;
  std::size_t catch_up_blocks = 1024;
  std::size_t block_requests = 4096;
  std::size_t slots_in_flight = 4;
  std::uint64_t max_sessions = 1000;
  Micros session_rest = kSessionRest;
  std::uint32_t old_nodes = 0;  ///< Bit i: node i begins with `old_release`.
  Release old_release = Release::kPrevious;
  ClusterVersion old_version = kFourthVersion;  ///< See Release; at most 4.
  /// If not 0, each life of a node draws the budget of Apply from 1 to this.
  std::size_t keys_a_turn = 0;
  std::size_t max_unapplied_bytes = replica::Options().max_unapplied_bytes;
  std::size_t piece_keys = 4096;  ///< See kv::StateMachine.
  double state_survives = 0;      ///< The share of restarts that need no replay.
  std::size_t padding = 0;        ///< See CheckpointMaker.
  /// See replica::Options for these three.
  std::uint64_t checkpoint_bytes = 4'000;
  Micros base_patience = 30 * kSecond;
  Micros comparison_interval = replica::Options().comparison_interval;
  Micros stuck_after = 10 * kSecond;   ///< See paxos::Timing::stuck.
  std::uint64_t live_bytes = 1 << 20;  ///< What each replica is told, whatever its state holds.
  Labour labour;
  access::FileAccess file_access = {};  ///< If it has clients, only they and users may write.
  std::ostream* trace = nullptr;        ///< Gets one line for each event, if set.
};

class World {
 public:
  static constexpr std::size_t kMtu = 1400;

  explicit World(const WorldOptions& options);

  // Time.
  [[nodiscard]] Micros now() const { return now_; }
  /// Runs until `duration` has passed or an invariant is broken.
  void RunFor(Micros duration);
  /// Runs until `done` is true after an event; returns false if that takes longer than `limit`.
  bool RunUntil(const std::function<bool()>& done, Micros limit);
  /// Schedules an action.
  void At(Micros time, std::function<void()> action);

  /// Sets the conditions of the network and the machines from now on.
  void Endure(const Hardship& hardship);

  // Faults.
  void Kill(NodeId node);
  /// kill -9 during the node's next write: before it, or after it but before the messages that
  /// follow.
  void KillAtNextCommit(NodeId node, bool before);
  void Start(NodeId node);
  void Pause(NodeId node, Micros duration);
  /// The node stands for election without a reason.
  void MakeStand(NodeId node);
  /// Kills the node, and starts it again after `duration`.
  void KillFor(NodeId node, Micros duration);
  /// SIGTERM: the node hands over, finishes its calls and stops. It starts again after `down_for`.
  void Terminate(NodeId node, Micros down_for);
  /// Sets how far the node's wall clock is ahead of the true time; a smaller offset sets it back.
  void JumpClock(NodeId node, Micros offset);
  /// Sets a wall clock a year ahead or back for that time. Only one machine ever has such a clock: `node`, or
  /// the one of the first call.
  void BreakClock(NodeId node, bool ahead, Micros duration);
  /// For `duration`, each sync of the node takes `sync`.
  void SlowDisk(NodeId node, Micros sync, Micros duration);
  /// Delays the writer of the node's state, or the flush of its ledger, in the current process run.
  void DelayStateWriter(NodeId node, Micros duration);
  void DelayLedgerFlush(NodeId node, Micros duration);
  /// For `duration`, the node's disk is full except for a reserve of `reserve` bytes of blocks.
  void FillDisk(NodeId node, Micros duration, std::size_t reserve = 1 << 20);
  /// The node's files lose their names, which it notices at its next commit. It must then send no
  /// vote. After `duration` it has restored the files, and restarts.
  void LoseFiles(NodeId id, Micros duration);
  /// The present content of the node's disk, for RestoreDisk.
  [[nodiscard]] const Disk& Backup(NodeId node) const { return nodes_.at(node).disk; }
  /// Replaces the node's disk by an old copy while the node is down.
  void RestoreDisk(NodeId node, const Disk& backup);
  /// Stops all nodes, and replaces all disks by old copies. The nodes then forget promises and may
  /// decide another chain, so the world checks no rule of agreement from now on.
  void RestoreAllDisks(const std::map<NodeId, Disk>& backups);
  /// The data directory is lost: the process dies, and starts again with an empty directory and a
  /// new incarnation (R7). Returns false and does nothing if no majority would be left: the rules
  /// allow only a minority to be without its memory at a time.
  bool LoseDisk(NodeId node);
  /// Like LoseDisk, even if no majority is left.
  void WipeDisk(NodeId node);
  /// The process dies and its ledger is lost. The directory still says that the node was a member.
  void LoseLedger(NodeId node);
  /// A decided block on the node's disk rots. The node stops when it reads the block; its next life
  /// knows that the block is lost, and fetches it. If the block is pruned, a part of the base
  /// rots in its place. Returns false like LoseDisk.
  bool RotBlock(NodeId node, std::uint64_t dice);
  /// Restarts the node with damage that no start can pass: a rotten newest block, or an unreadable base.
  void RotAndRestart(NodeId node, std::uint64_t dice);
  /// Kills the node and deletes its state, so that its start reads all damage that the caller does to the disk.
  Disk& DamageDisk(NodeId node);
  /// The node's state gets a row that no block has written. Only one node of an era is ever hit, and only
  /// if the others are a quorum and can take checkpoints. Returns false if nothing happens.
  bool SpoilState(NodeId node);
  /// The states of these nodes get the same wrong row, so that they may outvote the right state.
  void SpoilMajority(const std::vector<NodeId>& ids);
  /// Like SpoilState, and the node's store also gets a key that no block has written.
  bool AddStrayKey(NodeId node);
  /// Kills and starts the node. Its state survives.
  void RestartWithItsState(NodeId node);
  /// Asks the node for a comparison of the states, as `cairn verify --cluster` does.
  void Compare(NodeId node);
  /// The last checkpoint that the spoiled node has skipped, because it was writing an older one (P3).
  [[nodiscard]] Slot skipped_by_spoiled() const { return pruning_.skipped_by_spoiled; }
  /// Cuts one direction.
  void Cut(NodeId from, NodeId to) { cuts_.insert({from, to}); }
  void CutBoth(NodeId a, NodeId b) {
    Cut(a, b);
    Cut(b, a);
  }
  /// Delays all messages in one direction, until Heal.
  void Delay(NodeId from, NodeId to, Micros delay) { delays_[{from, to}] = delay; }
  void Heal();
  /// Gives one direction a wrong MTU. A message above kMtu blocks its connection until TCP gives up, and all
  /// messages behind it are lost. On the blocks' connection, the limit is `block_bytes`.
  void Choke(NodeId from, NodeId to, std::size_t block_bytes = kMtu) {
    choked_[{from, to}].block_bytes = block_bytes;
  }
  /// Chokes all links of the node, in both directions.
  void ChokePort(NodeId node, std::size_t block_bytes = kMtu);
  void RepairChokedLinks() { choked_.clear(); }
  /// Ends all faults: mends links, loses no more messages, starts dead nodes, cancels planned
  /// crashes.
  void EndAllFaults();
  void MendBoth(NodeId a, NodeId b) {
    cuts_.erase({a, b});
    cuts_.erase({b, a});
  }

  /// Restarts the node after `down` with this release, unless it runs that release already.
  void Install(NodeId node, Release release, Micros down);
  /// The cluster is lost, and its nodes start on these disks, which end with a closing block. The nodes
  /// `go_on` also keep running on their old disks, as copies.
  void BeginEra(const std::vector<Disk>& disks, const std::vector<NodeId>& go_on);

  // Members (world_members.cc). From the first call of one of the next two on, all cluster files have the key.
  /// Starts a spare machine with an empty directory and a file of the present members.
  void SwitchOn(NodeId node);
  /// Like Manage, and checks what the answer says.
  bool ChangeMembers(NodeId at, const api::ManageCall& call,
                     std::function<void(const api::Answer&)> on_answer);
  /// Stops the machine for good; its id is spare again. False, and nothing happens, if the chain or a proposed
  /// change needs it. Not to be called from an answer, or in a loop over ids().
  bool SwitchOff(NodeId node);
  /// Whether enough disks are whole for the removal of the node, whatever else is under way.
  [[nodiscard]] bool MayRemove(NodeId node) const { return Bears({}, NodeSet().set(node)); }
  /// Calls `look` with each leader that has just proposed to add or remove a voter.
  void OnProposal(std::function<void(NodeId)> look) { changes_.on_proposal = std::move(look); }
  /// Each machine that is on counts as a new one, with another key. For a restore.
  void RenewKeys();
  /// The running node reloads a cluster file with or without the cluster key.
  void Reload(NodeId id, bool has_cluster_key);
  /// Likewise for a machine that is off: the chain may have retired its key although it never ran.
  void RenewKeyIfOff(NodeId id) { nodes_.at(id).machines += nodes_.at(id).off ? 1 : 0; }
  /// Kills all nodes, and starts them with new files once no message is under way. So no call survives.
  /// No disk may be lost until they have converged.
  void RestartAllInSilence();
  /// From now on the messages are lost for which `is_lost` is true; an empty function loses none.
  using Filter = std::function<bool(NodeId from, const replica::Outbound&)>;
  void LoseWhere(Filter is_lost) { is_lost_ = std::move(is_lost); }

  /// Falsifies one field of the next message that a node sends (liar.h), chosen by `dice`.
  void LieNext(std::uint64_t dice) {
    lie_ = dice;
    suspects_.set();  // The answer to a falsified question differs.
  }
  /// Starts copies of these nodes' disks as separate processes that claim to be the same nodes. The
  /// copies know each other's addresses; for all other nodes they use the addresses of the
  /// originals. The originals do not know of the copies.
  void StartCopies(const std::vector<NodeId>& ids);
  void StopCopies();
  /// Kills the node, and starts a process at its address on the disk of another world.
  void StandIn(NodeId id, const Disk& disk);
  [[nodiscard]] const replica::Replica* copy(NodeId id) const {
    return nodes_.at(id + kCopies).replica.get();
  }

  // Clients: a call at a node; the answer comes later, or never. Returns false if the node is down.
  using OnAnswer = std::function<void(const api::Answer&)>;
  using OnReply = std::function<void(api::ReplyBody)>;
  bool Call(NodeId node, engine::InboundCall call, OnReply on_reply);
  bool Write(NodeId node, const Request& request, OnAnswer on_answer, bool awaits_apply = false,
             bool may_read_result = false);
  bool Read(NodeId node, const std::string& key, OnAnswer on_answer);
  /// Whenever an engine takes a call, it first takes the calls that `neighbour` returns. Their
  /// replies are dropped.
  using Neighbour = std::function<std::vector<api::CallBody>(NodeId, const api::CallBody&)>;
  void OnCall(Neighbour neighbour) { neighbour_ = std::move(neighbour); }
  bool AskLease(NodeId node, const api::LeaseCall& lease, OnAnswer on_answer);
  bool Manage(NodeId node, const api::ManageCall& call, OnAnswer on_answer);
  bool Upgrade(NodeId node, ClusterVersion version, std::uint32_t without, OnAnswer on_answer);
  bool Retain(NodeId node, const RetentionPolicy& policy, OnAnswer on_answer);
  bool Prune(NodeId node, Slot slot, OnAnswer on_answer);
  /// A backup reads from the node for `duration`.
  void HoldBase(NodeId node, Micros duration) { nodes_.at(node).backup_until = now_ + duration; }
  /// A client wants a signed head, as by api::HeadCall. Does nothing if the node is down.
  void WantHead(NodeId node, bool recover = false);
  /// Starts to collect a statement under the node's newest head. Returns false if it has none.
  /// The world checks the result before it calls `on_result`.
  using OnStatement = std::function<void(const Result<chain::SignedStatement>&)>;
  bool WantStatement(NodeId node, const chain::Question& question, OnStatement on_result);
  /// While the node computes statements, its state has a key that no block has written. 0: no node.
  void SetStrayNode(NodeId node) {
    stray_ = node;
    suspects_.set(node);
  }
  /// Becomes 0 when that node rebuilds its state.
  [[nodiscard]] NodeId stray_node() const { return stray_; }
  /// Sends `times` requests for all blocks at once.
  void AskForChain(NodeId node, std::size_t times);
  /// The number of these requests that are not yet answered.
  [[nodiscard]] std::size_t QuestionsOpen(NodeId node) const {
    return nodes_.at(node).questions_open;
  }

  // Inspection.
  [[nodiscard]] bool Up(NodeId node) const { return nodes_.at(node).replica != nullptr; }
  /// Whether the node fetches something before its replay.
  [[nodiscard]] bool IsStarting(NodeId node) const { return nodes_.at(node).startup != nullptr; }
  /// Returns the answer of the node's /readyz; empty if the node is ready.
  [[nodiscard]] std::string WhyNotReady(NodeId id) const;
  /// Counts the starts of the node's process.
  [[nodiscard]] std::uint64_t life(NodeId node) const { return nodes_.at(node).life; }
  [[nodiscard]] const replica::Replica& replica(NodeId node) const {
    return *nodes_.at(node).replica;
  }
  [[nodiscard]] const kv::StateMachine& machine(NodeId node) const {
    return *nodes_.at(node).machine;
  }
  [[nodiscard]] const kv::MemoryTable& table(NodeId node) const { return *nodes_.at(node).table; }
  [[nodiscard]] const Disk& disk(NodeId node) const { return nodes_.at(node).disk; }
  /// Of the machines that are switched on, ascending. A removed node is among them until it is switched off.
  [[nodiscard]] const std::vector<NodeId>& ids() const { return ids_; }
  /// Of the founders and the spares.
  [[nodiscard]] const std::vector<NodeId>& all_ids() const { return all_ids_; }
  /// Counts the earlier machines with this id.
  [[nodiscard]] std::size_t machines(NodeId node) const { return nodes_.at(node).machines; }
  /// Of the present machine.
  [[nodiscard]] MemberAddress AddressOf(NodeId place) const;
  /// By all that any node has decided.
  [[nodiscard]] const Roll& roll() const { return invariants_.roll(); }
  [[nodiscard]] bool IsMember(NodeId node) const;
  /// The node that leads with a quorum; 0 if there is none (or two, which happens only during a
  /// change).
  [[nodiscard]] NodeId Leader() const;
  /// Whether all members that are switched on are up and idle, with the same tip, decided and applied
  /// everywhere. All but the learners vote, and no change is open.
  [[nodiscard]] bool Converged() const;
  /// The last slot that any node has decided.
  [[nodiscard]] Slot decided() const { return invariants_.decided(); }
  [[nodiscard]] const std::optional<std::string>& failure() const { return failure_; }
  [[nodiscard]] std::uint64_t events() const { return events_; }
  [[nodiscard]] std::uint64_t trace_digest() const { return trace_; }
  [[nodiscard]] std::uint64_t leader_changes() const { return leader_changes_; }
  [[nodiscard]] kv::StateMachine NewMachine(kv::Table* table) const {
    return {table, options_.max_sessions, options_.session_rest, options_.piece_keys};
  }
  [[nodiscard]] const Situations& situations() const { return situations_; }
  Random& random() { return random_; }
  void Note(Situation situation) { situations_.Note(situation); }
  /// Ends the run with this breach, unless there is an earlier one.
  void Fail(const std::string& sentence);
  /// The number of restores so far.
  [[nodiscard]] std::size_t era() const { return eras_.size() - 1; }
  /// The slot of the closing block with which the present era began; 0 before the first restore.
  [[nodiscard]] Slot closing() const { return eras_.back().closing; }
  /// The true time of day.
  [[nodiscard]] Micros TrueTime() const;
  /// Whether EndAllFaults was called.
  [[nodiscard]] bool healed() const { return healed_.has_value(); }
  /// Like At, but does nothing if all faults have ended by then. Later checks assume no faults.
  void FaultAt(Micros time, std::function<void()> fault);
  [[nodiscard]] Release release(NodeId node) const { return nodes_.at(node).release; }
  /// The lost eras and the present one.
  [[nodiscard]] std::vector<Era> Eras() const;
  /// The greatest revision up to `most` at which nodes may have a base; 0: there is none.
  [[nodiscard]] Revision PrunedUpTo(Revision most) const;

 private:
  friend class Process;

  /// A copy's key in nodes_ is the node's id plus this.
  static constexpr NodeId kCopies = 10;
  [[nodiscard]] static bool IsCopy(NodeId place) { return place > kCopies; }
  [[nodiscard]] static NodeId IdOf(NodeId place) { return place % kCopies; }

  using Node = SimulatedNode;
  struct Pruning {
    Random random;
    CheckpointMaker maker;
    // By digest: the nodes that have stored the file, and have not given it up while it was needed.
    std::map<Hash, std::set<NodeId>> holders = {};
    std::set<Hash> checked = {};        // the blocks with a kPrune request
    std::set<Revision> revisions = {};  // of all bases
    bool ordered = false;               // an admin has asked to prune
    NodeId spoiled = 0;                 // see SpoilState
    bool is_majority_spoiled = false;
    Slot skipped_by_spoiled = 0;
    Slot greatest_base = 0;  // that any node of this era has had
  };
  struct ChokedLink {
    std::size_t block_bytes = kMtu;
    std::map<replica::Lane, Micros> blocked_until = {};
  };
  struct Changes {
    bool begun = false;
    Slot checked = 0;                            // the last slot whose votes were counted
    NodeSet leaving = {};                        // an admin has asked to remove them
    std::set<Hash> seen = {};                    // the blocks with a kMembers request
    std::multimap<Slot, NodeSet> proposed = {};  // their voters
    std::function<void(NodeId)> on_proposal = {};
  };

  bool RunOne();
  /// Gives the node the state after its last decided block, from `left` or else from its base.
  void LoadState(Node& node);
  void ScheduleTick(NodeId id);
  void AwaitDeparture(NodeId id, Micros until, Micros down_for);
  void Happen(NodeId id, std::function<void(replica::Replica&)> event, Share share = Share::kOwn,
              std::size_t bytes = 0);
  /// `first`: a message that need not wait in the inbox.
  void Turn(NodeId id, const replica::Inbound* first = nullptr);
  /// `is_done`: the result of the engine's Begin or Resume.
  void FinishTurn(NodeId id, bool is_done);
  /// Ends the process if it can't go on. Returns true if it has ended.
  bool Exits(NodeId id);
  void ScheduleTurn(NodeId id);
  /// Like Call, for a call whose reply is an api::Answer.
  bool Ask(NodeId id, api::CallBody body, OnAnswer on_answer, bool awaits_apply = false);
  /// Makes the write durable, unless the node is to die at it. False if the node has died.
  bool Sync(NodeId id, const replica::LedgerWrite& write);
  /// Like node/heartbeat_during_sync.h.
  void RepeatBeats(NodeId id, Micros sync, bool stops_clock);
  /// Like Node::ReportRejectedSenders.
  void TellReplaced(NodeId id);
  void SayAll(NodeId id, const std::vector<replica::Outbound>& messages);
  std::optional<paxos::Blocks> ReadBlocks(NodeId id, const replica::ServeBlocks& serve);
  void WorkOnHistory(NodeId id, const replica::Effects& effects);
  /// Now and then, a client of the node wants a statement (world_statements.cc).
  void WantStatements(NodeId id);
  void WorkOnStatements(NodeId id);
  void WorkOnComparison(NodeId id, const replica::Effects& effects);
  void ComputeStatements(NodeId id, const std::function<bool()>& time_is_up);
  void CheckStatement(const OpenStatements::Open& open, const chain::SignedStatement& stated);
  [[nodiscard]] OpenStatements& StatementsOf(NodeId id);
  /// Now and then, a client of the node wants a signed head.
  void WantHeads(replica::Replica* replica);
  void Deliver(NodeId from, const replica::Outbound& message);
  /// Notifies the receiver while a slow message arrives, like PeerNetwork::SlowSenders.
  void ReportProgress(NodeId from, NodeId to, Micros arrival, std::size_t bytes);
  /// `life`: of the receiver when the message was sent.
  void Arrive(NodeId from, NodeId to, std::uint64_t life, replica::Inbound& inbound);
  /// `place`: of the receiver.
  void Send(NodeId from, NodeId place, const replica::Outbound& message);
  /// Gives the message to the node's replica, which must refuse it if it is of another era.
  void Step(NodeId id, const replica::Inbound& inbound);
  /// Whether the node has joined a lost era with this write.
  [[nodiscard]] bool IsInLostEra(NodeId id, const replica::LedgerWrite& write) const;
  /// Restarts that node with an empty disk.
  void LeaveLostEra(NodeId id);
  /// Now and then a client's write also reaches the node's copy from a lost era.
  void WriteAtLostEra(NodeId id, const Request& request);
  /// Whether a copy of the node was empty, and so has joined the present era or may do so.
  [[nodiscard]] bool HasTwin(NodeId id) const;
  /// Whether the chain has given the node's vote to a copy of it that was empty.
  [[nodiscard]] bool IsReplacedByTwin(NodeId id) const;
  /// False if the node's program refuses its disk. Then it soon gets the new program.
  bool MayStart(NodeId id);
  /// Commits a write, and checks the version in the node's head.
  void CommitWrite(NodeId id, const replica::LedgerWrite& write);
  /// The node writes or sends these blocks.
  void CheckGate(NodeId id, std::span<const BlockPtr> blocks);
  /// Counts a block with which a leader raises the cluster to the floor unasked.
  void NoteRaise(NodeId id);
  void CheckVersionOf(NodeId id, const replica::Outbound& message);
  /// Handles as many waiting events as this turn has time for.
  void HandleWaiting(Node& node);
  void WorkOnApplied(Node& node, Slot before);
  /// Ends the turn: the node receives nothing until its processor time has passed.
  void Rest(NodeId id);
  /// Apply has paused: calls get time to arrive, and now and then the node dies.
  void RestInABlock(NodeId id);
  void WakeAt(NodeId id, Micros time);
  /// Tells the replica how much room its disk has now.
  void TellRoom(NodeId id);
  /// `before`: the room that the replica knew of when the turn began.
  void TakeFromReserve(NodeId id, replica::DiskSpace before, const replica::LedgerWrite& write);
  std::optional<Micros> ArrivalOf(NodeId from, const replica::Outbound& message);
  /// Returns whether a choked link loses the message.
  bool IsChoked(NodeId from, const replica::Outbound& message);
  Micros Clock(Node& node);
  /// R11: one broken clock does not move the time of blocks.
  void CheckBlockTimes(NodeId id, std::span<const BlockPtr> blocks);
  void NoteArrival(NodeId to, const replica::Inbound& inbound, std::uint64_t life);
  void NoteWrite(const Node& node, const replica::LedgerWrite& write);
  void NoteFollowersAsked(const Node& node, const replica::Effects& effects);
  void NoteRoles(NodeId id);
  void NoteAnswer(const api::Answer& answer, Slot decided_before);
  [[nodiscard]] NodeId PlaceOf(NodeId speaker, NodeId to) const;
  /// `decided`: the disk must have the decided blocks up to this slot.
  void CheckRules(NodeId id, Slot decided);
  [[nodiscard]] std::size_t Forgetful() const;
  [[nodiscard]] bool HasForgotten(NodeId id) const;
  /// Whether a majority remains if the node loses its disk.
  [[nodiscard]] bool MayLose(NodeId id) const;
  /// The node has learned that its memory is outdated (R7): it starts a new life with an empty
  /// disk.
  void BeginAnew(NodeId id);
  void Trace(const std::string& line) const;

  // Members (world_members.cc).
  void BeginChanges();
  void RenewFile(NodeId id);
  /// The present voters, those before an open change, and those of each change that may still be decided.
  [[nodiscard]] std::vector<NodeSet> VotersThatMayCount() const;
  /// Whether a majority of each of these remains if some more disks are lost, and some more nodes leave.
  [[nodiscard]] bool Bears(NodeSet lost, NodeSet leaving) const;
  /// A life that has ended counts, because nobody knows any more what it had.
  [[nodiscard]] bool HoldsForAQuorum(const Incarnations& voters,
                                     const std::function<bool(const Node&)>& holds) const;
  /// The call is acknowledged with this slot.
  void CheckDone(const api::ManageCall& call, Slot slot);
  /// Checks the blocks that were decided since the last call.
  void CheckVotes();
  /// The node has sealed the block with this record.
  void CheckChange(NodeId id, const Block& block, const MembersRecord& record);
  /// Like the network of a node, which refuses a retired key and tells its owner.
  bool Admits(NodeId from, NodeId to);
  void TellRemoved(NodeId place, Incarnation incarnation, Slot slot);

  // Taking checkpoints and moving the base (world_pruning.cc).
  void WorkOnCheckpoints(NodeId id, const replica::Effects& effects);
  void TakeCheckpoint(NodeId id, Slot slot);
  /// Makes the file durable. Now and then it rots soon.
  void StoreFile(NodeId id, const CheckpointPtr& file);
  void Discard(NodeId id, Slot slot);
  void MoveBase(NodeId id, const replica::Base& base);
  /// The node has found that its digest is not the quorum's.
  void Quarantine(NodeId id, Slot slot);
  /// The node writes or sends this block.
  void CheckRecords(NodeId id, const Block& block);
  /// The file becomes the node's base, in any way.
  void CheckBase(NodeId id, const Checkpoint& file);
  /// The slot of the newest checkpoint that the era's chain has agreed on.
  [[nodiscard]] Slot NewestAgreed() const;

  void CheckBackpressure(NodeId id);

  // Fetching files (world_install.cc).
  /// Reports a rotten part of the base until it is mended.
  void Scrub(NodeId id);
  void ServeParts(NodeId id, const replica::Effects& effects);
  void WorkOnFiles(NodeId id, const replica::Effects& effects);
  void Store(NodeId id, const replica::FileStep& step);
  void FinishFile(NodeId id, const CheckpointPtr& file);
  /// Before the write is committed.
  void CheckNewBase(NodeId id, const replica::LedgerWrite& write);

  // Starts that lack something for their replay (world_start.cc).
  /// Returns false if the node lacks nothing.
  bool BeginTransfer(NodeId id);
  void ReportDamagedParts(NodeId id);
  void PollTransfer(NodeId id);
  void TransferTurn(NodeId id, const replica::Inbound* inbound);
  /// Returns false if the node has died.
  bool CarryOutTransfer(NodeId id);
  /// Before the write is committed.
  void CheckTransferWrite(NodeId id, const replica::LedgerWrite& write);
  void GiveUpLedger(NodeId id);

  WorldOptions options_;
  Random random_;
  std::vector<NodeId> founders_;
  std::vector<NodeId> all_ids_;
  std::vector<NodeId> ids_;
  NodeMap<Node, std::size_t{2} * kCopies> nodes_;
  std::set<std::pair<NodeId, NodeId>> cuts_;
  std::map<std::pair<NodeId, NodeId>, ChokedLink> choked_;
  std::map<std::pair<NodeId, NodeId>, Micros> delays_;
  Filter is_lost_;
  Hardship hardship_;
  std::map<std::tuple<NodeId, NodeId, replica::Lane>, Connection> connections_;
  Agenda agenda_;
  Micros now_ = 1'000'000;
  std::uint64_t events_ = 0;
  std::uint64_t trace_ = 0;
  NodeId last_leader_ = 0;
  Micros led_at_ = 0;  // when the last heartbeat of a leader with a majority arrives
  std::uint64_t leader_changes_ = 0;
  BlockPtr genesis_;
  Invariants invariants_;
  std::vector<Era> eras_{1};  // the chain of the last one is in invariants_
  Hash era_hash_;
  std::set<Hash> gates_;                              // the blocks with a kVersion request
  std::map<ClusterVersion, std::uint32_t> left_out_;  // by all calls for an upgrade to the version
  std::optional<Micros> healed_;                      // when all faults last ended
  NodeId broken_clock_ = 0;                           // see BreakClock
  bool chain_is_ahead_ = false;  // a leader could not know that its clock was broken
  Situations situations_;
  std::map<std::pair<ClientId, Sequence>, Slot> seen_requests_;
  std::optional<std::uint64_t> lie_;
  Neighbour neighbour_;
  std::optional<std::string> failure_;
  bool may_fork_ = false;  // See RestoreAllDisks.
  NodeId stray_ = 0;
  NodeSet suspects_;  // only these nodes may be reported for a differing answer
  Random statement_random_{options_.seed * 15'485'863 + 41};
  Random comparison_random_{options_.seed * 49'979'687 + 43};
  Changes changes_;
  Pruning pruning_{Random(options_.seed * 179'424'673 + 29), CheckpointMaker(options_.padding)};
};

}  // namespace cairn::sim
