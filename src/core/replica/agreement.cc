// The replica's handlers for the messages of src/core/paxos: what it answers, and when its role changes.

#include <algorithm>
#include <utility>

#include "base/common/check.h"
#include "base/common/limits.h"
#include "core/chain/block_format.h"
#include "core/replica/lane.h"
#include "core/replica/replica.h"
#include "core/replica/upgrade.h"

namespace cairn::replica {
namespace {

// With few requests open, the cost of a block or a probe round is the fixed cost per follower:
// messages, wake-ups and a sync. With many or large requests, waiting for a follower that is
// briefly delayed costs more, so the leader asks all of them.
constexpr std::size_t kFewRequests = 64;

/// A candidate or leader may use only its own ballot, and only in its present incarnation.
bool Owns(NodeId from, Incarnation incarnation, const Ballot& ballot) {
  return ballot.node == from && ballot.incarnation == incarnation && !ballot.IsNone();
}

}  // namespace

/// Raises the greatest known round, by kMaxRoundLeap at most. False if the ballot is beyond that.
bool Replica::NoteRound(const Ballot& ballot) {
  const std::uint64_t most = greatest_round_ + kMaxRoundLeap;
  greatest_round_ = std::max(greatest_round_, std::min(ballot.round, most));
  return ballot.round <= most;
}

void Replica::OnHeartbeat(NodeId from, Incarnation incarnation, const paxos::Heartbeat& heartbeat) {
  if (heartbeat.decided > heartbeat.tip || heartbeat.accepted > heartbeat.promised ||
      heartbeat.base > heartbeat.decided) {
    return;  // no correct node says this
  }
  const bool within = NoteRound(heartbeat.promised);
  if (!heartbeat.behind_blocks) {
    core_.election.OnHeartbeat(from, incarnation, heartbeat, core_.now);
  }
  if (!within || fencing_.SuspectedBy() != 0 || !heartbeat.leading ||
      heartbeat.promised < core_.acceptor.promised() ||
      !Owns(from, incarnation, heartbeat.promised)) {
    return;
  }
  core_.acceptor.OnDecided(heartbeat.promised, heartbeat.decided);
  if (heartbeat.tip > core_.log().tip() &&
      (!disks_.MayStoreBlock() || !backpressure().MayAccept())) {
    return;  // This disk can't take the missing blocks now.
  }
  // The leader's blocks may still be in transit, unless this heartbeat came behind them. A node that
  // lacks no slot asks at once, because its reads wait until a hash has matched.
  const bool has_ballot = core_.acceptor.accepted() == heartbeat.promised;
  const bool lacks_no_slot =
      core_.IsFormed() && heartbeat.tip <= (has_ballot ? core_.log().tip() : core_.log().decided());
  if ((heartbeat.behind_blocks || lacks_no_slot) &&
      (!has_ballot || heartbeat.tip > core_.acceptor.matched())) {
    SayBehind(from, heartbeat.promised);
  }
  // An Accepted may have been lost. It is sent again while it matters: for undecided blocks,
  // and for the readmission or promotion of this node.
  if (has_ballot && (heartbeat.decided < core_.acceptor.matched() || !IsVoter()) &&
      accepted_.IsDue({heartbeat.promised, core_.acceptor.matched()}, RepeatAfter(), core_.now)) {
    ack_to_ = from;
  }
}

// --- phase 1

bool Replica::MayPromise() const {
  // R12: this node may have a vote that it does not know of yet. Programs below the gate expect silence.
  const bool has_table = core_.log().MembersAt(core_.log().tip()).changed_slot != 0;
  return IsVoter() || (has_table && !Doubted());
}

bool Replica::MayConfirmReads() const {
  // A promise compares no hash if the candidate is ahead. The leader's log or the next fetched block
  // does, unless this node can't get them because its disk is full or they are pruned.
  const Slot decided = core_.log().decided();
  return !Doubted() &&
         (core_.acceptor.accepted() == core_.acceptor.promised() || decided > decided_at_promise_ ||
          !disks_.MayStoreBlock() || core_.MaxPeerBase() > decided);
}

void Replica::OnPrepare(NodeId from, Incarnation incarnation, const paxos::Prepare& prepare) {
  if (!Owns(from, incarnation, prepare.ballot) || !NoteRound(prepare.ballot)) {
    return;
  }
  if (!MayPromise()) {
    core_.refusal = api::Refusal::kNoVote;
    return;
  }
  auto answer = core_.acceptor.OnPrepare(prepare);
  if (auto* promise = std::get_if<paxos::Promise>(&answer)) {
    hopeful_until_ = core_.now + core_.ElectionTimeout();
    decided_at_promise_ = core_.log().decided();
    promise->base = core_.base.slot;
    core_.Send(from, std::move(*promise));
  } else if (auto* refuse = std::get_if<paxos::Refuse>(&answer)) {
    core_.refusal = api::Refusal::kPromisedHigher;
    core_.Send(from, *refuse);
  }
}

void Replica::OnPromise(NodeId from, Incarnation incarnation, const paxos::Promise& promise) {
  NoteRound(promise.accepted);
  if (candidate_) {
    candidate_->OnPromise(from, incarnation, promise, core_.log());
    WeighPromises();
  } else if (core_.leader && promise.ballot == core_.leader->ballot()) {
    BringUp(from, promise);  // the quorum was complete without this promise
  }
}

void Replica::OnRefuse(NodeId /*from*/, Incarnation /*incarnation*/, const paxos::Refuse& refuse) {
  NoteRound(refuse.promised);
  if (candidate_ && refuse.promised > candidate_->ballot()) {
    candidate_.reset();  // it stands again later, above that ballot
  }
}

void Replica::WeighPromises() {
  using Kind = paxos::Candidate::Decision::Kind;
  paxos::Candidate::Decision decision = candidate_->Decide(core_.acceptor);
  while (decision.kind == Kind::kLearn && LearnFromPromise(decision.node)) {
    decision = candidate_->Decide(core_.acceptor);
  }
  if (decision.kind == Kind::kLearn || !IsVoter()) {
    candidate_.reset();  // R12: a candidate that has learned of its removal gives way
  } else if (decision.kind == Kind::kAdopt) {
    const std::vector<BlockPtr>& blocks = candidate_->promises().at(decision.node).blocks;
    if (blocks.empty() || disks_.MayStoreBlock(blocks.back()->slot(), blocks.back()->hash)) {
      BecomeLeader(decision.node);
    } else {
      candidate_.reset();  // the log would not fit on this node's disk
    }
  } else if (decision.kind == Kind::kFetch) {
    transfer_.FetchForCandidate(decision.node);
    if (candidate_->promises().at(decision.node).base > core_.log().decided() + 1) {
      candidate_.reset();  // it must install first, which takes too long for an election
    }
  }
}

bool Replica::LearnFromPromise(NodeId node) {
  const std::span<const BlockPtr> blocks = candidate_->DecidedBy(node);
  if (core_.acceptor.Contradicts(blocks) ||
      !disks_.MayStoreBlock(blocks.back()->slot(), blocks.back()->hash)) {
    return false;
  }
  core_.acceptor.Learn(blocks);
  core_.UpdateContacts();
  return true;
}

void Replica::BecomeLeader(NodeId best) {
  const paxos::Candidate candidate = *std::exchange(candidate_, std::nullopt);
  if (best == core_.options.self) {
    core_.acceptor.AdoptOwn();
  } else {
    core_.acceptor.Adopt(candidate.promises().at(best));
  }
  core_.leader.emplace(candidate.ballot(), core_.log().tip());
  leadership_ = {candidate.ballot(), {}, best, core_.log().decided(), core_.log().tip()};
  leads_since_ = core_.last_block_at = core_.now;
  for (const NodeId node : core_.election.peers()) {
    sent_[node] = core_.log().tip();  // followers that have less are brought up below
  }
  for (const auto& [node, promise] : candidate.promises()) {
    leadership_.promised_by.push_back(node);
    if (node != core_.options.self) {
      BringUp(node, promise);
    }
  }
  tries_ = 0;
  next_stand_ = core_.now + core_.ElectionTimeout();
  SendHeartbeats();
}

// --- phase 2, follower

void Replica::OnAcceptSync(NodeId from, Incarnation incarnation, const paxos::AcceptSync& sync) {
  if (core_.MustNotForm() && sync.decided == 0) {
    return;
  }
  if (Owns(from, incarnation, sync.ballot) && NoteRound(sync.ballot) && !Doubted() &&
      disks_.MayStoreBlock(sync.tip, sync.tip_hash) && core_.log().AllowsTablesIn(sync.blocks) &&
      MayIdentify(sync.blocks)) {
    AnswerLeader(from, sync.ballot, core_.acceptor.OnAcceptSync(sync));
  }
}

void Replica::OnAccept(NodeId from, Incarnation incarnation, const paxos::Accept& accept) {
  if (core_.MustNotForm() && accept.decided == 0) {
    return;
  }
  if (accept.block->slot() > core_.log().tip() && !backpressure().MayAccept()) {
    return;  // This node asks for the block again at a later heartbeat.
  }
  if (Owns(from, incarnation, accept.ballot) && NoteRound(accept.ballot) && !Doubted() &&
      disks_.MayStoreBlock(accept.block->slot(), accept.block->hash) &&
      core_.log().AllowsTablesIn({&accept.block, 1}) && MayIdentify({&accept.block, 1})) {
    AnswerLeader(from, accept.ballot, core_.acceptor.OnAccept(accept));
  }
}

void Replica::AnswerLeader(NodeId leader, const Ballot& ballot, paxos::Verdict verdict) {
  transfer_.SetInSync(verdict != paxos::Verdict::kBehind);
  switch (verdict) {
    case paxos::Verdict::kAccepted:
      ack_to_ = leader;
      break;
    case paxos::Verdict::kRefused:
      core_.refusal = api::Refusal::kNotPromised;
      core_.Send(leader, paxos::Refuse{core_.acceptor.promised()});
      break;
    case paxos::Verdict::kBehind:
      core_.refusal = api::Refusal::kBehind;
      SayBehind(leader, ballot);
      break;
    case paxos::Verdict::kNothing:
      core_.refusal = api::Refusal::kDecided;
      break;
  }
}

/// Half a heartbeat, or a round trip: the leader's answer may be large, and more Accepts arrive while it
/// is in transit.
Micros Replica::RepeatAfter() const {
  return core_.QuorumRttAtLeast(core_.options.timing.heartbeat / 2);
}

void Replica::SayBehind(NodeId leader, const Ballot& ballot) {
  const RetransmitTimer::Position word = {
      ballot, std::max(core_.acceptor.matched(), core_.log().decided())};
  if (!behind_.IsDue(word, RepeatAfter(), core_.now) ||
      !transfer_.block_fetcher().MaySendBehind(leader)) {
    return;
  }
  transfer_.OnBehindSent();
  behind_.OnSent(word, RepeatAfter(), core_.now);
  core_.Send(leader, paxos::Behind{ballot, core_.acceptor.accepted(), core_.acceptor.matched(),
                                   core_.log().decided()});
}

// --- phase 2, leader

void Replica::OnAccepted(NodeId from, Incarnation incarnation, const paxos::Accepted& accepted) {
  if (core_.leader && accepted.ballot == core_.leader->ballot() &&
      accepted.tip <= core_.log().tip()) {
    if (accepted.tip > core_.log().decided() && core_.members().IsVoter(from, incarnation)) {
      block_quorum_.OnAnswer(from);
    }
    core_.leader->OnAccepted(from, incarnation, accepted.tip);
    resends_.OnAccepted(from, accepted.tip);
    CountVotes();
  } else if (!core_.leader && Owns(from, incarnation, accepted.ballot)) {
    core_.acceptor.OnLeaderVote(accepted);
    DecideWithLeader();
  }
}

void Replica::CountVotes() {
  core_.acceptor.Decide(core_.leader->Tally(core_.log()));
  TryEndProbe();
}

void Replica::AnnounceVote() {
  for (const NodeId node : awaiting_vote_) {
    if (const Slot tip = core_.leader->Announce(node, core_.log()); tip != 0) {
      core_.SendEarly(node, paxos::Accepted{core_.leader->ballot(), tip});
    }
  }
  if (!requests_.HasQueuedWrites()) {
    awaiting_vote_.clear();
  }
}

void Replica::DecideWithLeader() {
  if (!Doubted()) {
    core_.acceptor.DecideWithLeader(core_.options.self, core_.options.incarnation,
                                    {durable_.accepted, durable_.tip});
  }
}

void Replica::OnBehind(NodeId from, Incarnation /*incarnation*/, const paxos::Behind& behind) {
  if (!core_.leader || behind.ballot != core_.leader->ballot()) {
    return;
  }
  const paxos::Log& log = core_.log();
  if (behind.accepted != behind.ballot) {
    // An early Behind may have crossed the AcceptSync that answers a late promise. The follower
    // repeats it if not.
    const bool is_early = core_.now < leads_since_ + core_.ElectionTimeout();
    std::size_t missing_bytes = 0;
    for (Slot slot = log.tip(); is_early && slot > behind.decided && slot >= log.first(); --slot) {
      missing_bytes += log.At(slot)->encoded.size();
    }
    if (missing_bytes > kSmallBlockBytes) {
      return;
    }
  }
  if (resends_.Admit(from, behind)) {
    AnswerBehind(from, behind);
  }
}

void Replica::AnswerDeferredBehinds() {
  for (const NodeId node : core_.election.peers()) {
    if (std::optional<paxos::Behind> behind = resends_.TakeDeferred(node)) {
      // The follower may have fetched blocks meanwhile.
      const paxos::Heartbeat* const last = core_.election.Last(node);
      behind->decided = std::max(behind->decided, last != nullptr ? last->decided : 0);
      OnBehind(node, core_.IncarnationOf(node), *behind);
    }
  }
}

void Replica::AnswerBehind(NodeId from, const paxos::Behind& behind) {
  const paxos::Log& log = core_.log();
  if (behind.accepted != behind.ballot) {
    return BringUp(from, behind.decided);
  }
  if (behind.decided == log.tip() && log.tip_block().encoded.size() > kSmallBlockBytes) {
    return BringUp(from, log.tip());  // The follower has fetched the tip, so the hash is enough.
  }
  // Send at least the tip: a follower that has learned the tip as decided needs this Accept to know
  // that the leader's log has it, too.
  const Slot next = std::min(std::max(behind.matched, behind.decided) + 1, log.tip());
  std::vector<BlockPtr> blocks;
  std::size_t bytes = 0;
  for (Slot slot = std::max(next, log.first()); slot <= log.tip(); ++slot) {
    bytes += log.At(slot)->encoded.size();
    // Undecided blocks can't be fetched, and the follower needs them all for the next Accept.
    const bool is_enough =
        slot <= log.decided() && bytes > kMaxCatchUpBytes + kMaxEncodedBlockBytes;
    if (next < log.first() || is_enough) {
      break;  // the follower fetches older blocks from any node
    }
    blocks.push_back(log.At(slot));
  }
  // Small blocks travel in one message: the follower drops each Accept that overtakes another.
  if (blocks.size() > 1 && bytes <= kSmallBlockBytes) {
    return BringUp(from, next - 1);
  }
  for (BlockPtr& block : blocks) {
    SendBlocks(from, paxos::Accept{core_.leader->ballot(), log.decided(), std::move(block)});
  }
  sent_[from] = log.tip();
}

void Replica::SendBlocks(NodeId follower, Message message) {
  if (HasLargeBlocks(message)) {
    resends_.SetInTransit(follower, true);  // The network reports that only later in the turn.
  }
  core_.SendEarly(follower, std::move(message));
}

void Replica::BringUp(NodeId follower, const paxos::Promise& promise) {
  // If the follower's tip is in this log, the logs are equal up to there: only the rest is sent.
  const bool same =
      promise.tip >= promise.decided && core_.log().Has(promise.tip, promise.tip_hash);
  BringUp(follower, same ? promise.tip : promise.decided);
}

void Replica::BringUp(NodeId follower, Slot known) {
  const paxos::Log& log = core_.log();
  if (known + 1 < log.first() || known > log.tip()) {
    return;  // the follower first fetches decided blocks from any node, then sends Behind again
  }
  SendBlocks(follower, paxos::AcceptSync{core_.leader->ballot(), log.decided(), log.tip(),
                                         log.tip_hash(), log.From(known + 1)});
  sent_[follower] = log.tip();
}

void Replica::ProposeForming() {
  if (core_.MustNotForm() || core_.log().tip() != 0 ||
      core_.acceptor.accepted() != core_.leader->ballot()) {
    return;
  }
  Incarnations all;
  for (const Member& founder : core_.members().entries) {
    if (!core_.IsConnected(founder.id)) {
      return;
    }
    all[founder.id] = core_.IncarnationOf(founder.id);
  }
  // Two messages must agree on who each node is: its heartbeat, and its answer to this ballot. A block
  // that names somebody else would cost the node its vote, and two nodes their cluster.
  bool sure = true;
  for (const auto& [node, incarnation] : all) {
    if (node != core_.options.self && !core_.leader->HasAnswered(node, incarnation)) {
      BringUp(node, 0);  // asks for an answer
      sure = false;
    }
  }
  if (sure) {
    core_.acceptor.Extend(Seal(FormingRequests(core_, all)));
    AskAll();
  }
}

void Replica::ProposeFloor() {
  // Reads wait for a block that a later leader adopts (R9), so a majority must have space for this one.
  if (core_.IsFormed() && !NextBlockHasVersion(core_, core_.options.floor) &&
      core_.acceptor.accepted() == core_.leader->ballot() && !changes_.InFlight() &&
      disks_.MayUseReserve()) {
    core_.acceptor.Extend(Seal(UpgradingRequests(core_, core_.options.floor, {})));
    AskAll();
  }
}

void Replica::ProposeReadmission() {
  const paxos::Log& log = core_.log();
  if (!core_.IsFormed() || core_.acceptor.accepted() != core_.leader->ballot()) {
    return;
  }
  if (log.HasUndecidedChange()) {
    return;  // R12: one change at a time
  }
  for (const NodeId node : core_.VotersToReadmit()) {
    const Incarnation now = core_.election.IncarnationOf(node);
    // R7: readmit only a node that has durably accepted this leader's log, in its ballot, up to the
    // decided slot: a block that its old incarnation voted for is in that log or was never decided.
    if (core_.leader->AcceptedBy(node, now) >= log.decided() && changes_.HasQuorumToReadmit(node) &&
        heads_.MayReadmit(node, now)) {
      ExtendForCluster(MakeReadmitRequest(node, now));
      return;
    }
  }
}

void Replica::ProposePruning() {
  if (core_.acceptor.accepted() != core_.leader->ballot() || !core_.leader->Ready(core_.log()) ||
      !disks_.MayUseReserve()) {
    return;
  }
  if (std::optional<Request> record = transfer_.NextRecord()) {
    ExtendForCluster(std::move(*record));
  }
}

void Replica::ExtendForCluster(Request request) {
  core_.acceptor.Extend(Seal({std::move(request)}));
  AskAll();
}

void Replica::AskAll() {
  // A node that is to be readmitted needs all decided blocks (R7), so all nodes are asked at once.
  // A lone voter waits for no answer, and so asks its learners at once.
  const std::size_t others = std::max<std::size_t>(paxos::QuorumSize(core_.members()) - 1, 1);
  const std::size_t enough = core_.VotersToReadmit().empty() ? others : std::size_t{kMaxNodes};
  block_quorum_.Reset(enough);
  probe_quorum_.Reset(enough);
  SpreadBlocks();
  if (core_.leader->ProbeUnderWay() && core_.leader->probe() == probe_at_tick_) {
    SpreadProbe();  // retransmission: the last one may have been lost
    // The answers so far may be a quorum now, because a voter has gone.
    TryEndProbe();
  }
  probe_at_tick_ = core_.leader->probe();
}

void Replica::SpreadProbe() {
  const bool few = requests_.reads().size() <= kFewRequests;
  for (const NodeId node : core_.election.peers()) {
    if (core_.election.Heard(node, core_.now) &&
        (!few || probe_quorum_.ShouldAsk(node) || core_.leader->MayBeAhead(node, core_.log()))) {
      core_.SendEarly(
          node, paxos::Probe{core_.leader->ballot(), core_.leader->probe(), requests_.renewed()});
    }
  }
}

void Replica::SpreadBlocks() {
  const paxos::Log& log = core_.log();
  const bool few =
      requests_.open_writes() <= kFewRequests && log.tip_block().encoded.size() <= kSmallBlockBytes;
  for (const NodeId node : core_.election.peers()) {
    if (resends_.IsDeferred(node)) {
      continue;  // The follower would drop these blocks.
    }
    Slot& sent = sent_[node];
    // Blocks that are held back must still be in memory when they are sent.
    if (few && log.tip() - sent <= core_.options.recent_blocks / 8 &&
        !block_quorum_.ShouldAsk(node) && !IsWatched(node)) {
      continue;
    }
    for (Slot slot = std::max(sent + 1, log.first());
         core_.election.Heard(node, core_.now) && slot <= log.tip(); ++slot) {
      SendBlocks(node, paxos::Accept{core_.leader->ballot(), log.decided(), log.At(slot)});
    }
    sent = log.tip();
  }
}

void Replica::OnBlocks(NodeId from, const paxos::Blocks& blocks) {
  if (transfer_.OnBlocks(from, blocks) && candidate_) {
    WeighPromises();
  }
}

void Replica::OnBase(NodeId from, const Base& base) {
  transfer_.OnBase(from, base);
  if (candidate_) {
    WeighPromises();
  }
}

// --- confirmation of reads

void Replica::OnProbe(NodeId from, Incarnation incarnation, const paxos::Probe& probe) {
  // R9: a ProbeAck says that this node has promised no higher ballot, so no newer leader has
  // decided anything with its vote.
  if (Owns(from, incarnation, probe.ballot) && probe.ballot == core_.acceptor.promised() &&
      MayConfirmReads()) {
    requests_.lease_times().Vouch(probe.renewed);
    core_.SendAheadOfBlocks(from, paxos::ProbeAck{probe.ballot, probe.number, durable_.tip});
  } else {
    core_.refusal = api::Refusal::kOtherBallot;
  }
}

void Replica::OnProbeAck(NodeId from, Incarnation incarnation, const paxos::ProbeAck& ack) {
  if (!core_.leader || ack.ballot != core_.leader->ballot() ||
      ack.number != core_.leader->probe()) {
    return;
  }
  if (core_.members().IsVoter(from, incarnation)) {
    probe_quorum_.OnAnswer(from);
  }
  core_.leader->OnProbeAck(from, incarnation, ack, core_.log());
  TryEndProbe();
}

void Replica::TryEndProbe() {
  if (const std::optional<Slot> slot = core_.leader->TryEndProbe(core_.log())) {
    requests_.reads().EndRound(*slot);
  }
}

}  // namespace cairn::replica
