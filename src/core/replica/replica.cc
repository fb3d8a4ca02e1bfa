#include "core/replica/replica.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/common/check.h"
#include "base/common/limits.h"
#include "core/replica/upgrade.h"

namespace cairn::replica {
namespace {

/// With more messages waiting for the next write, the replica takes no further event.
constexpr std::size_t kMostHeldMessages = 64;
/// A busy node stores its decided slot with the next block. After this time without a commit, the slot
/// gets a commit of its own, so that a restart without a majority still replays the last writes.
constexpr Micros kStoreDecidedAfter = kSecond;

template <typename T>
void MoveInto(std::vector<T>& from, std::vector<T>& to) {
  to.insert(to.end(), std::make_move_iterator(from.begin()), std::make_move_iterator(from.end()));
  from.clear();
}

}  // namespace

Replica::Replica(Options options, const RecoveredState& recovered, kv::StateMachine* machine,
                 Micros now)
    : core_(std::move(options), recovered, machine, now),
      disks_(core_),
      requests_(
          core_, disks_, [this] { return Assess(); }, [this] { return !MayConfirmReads(); }),
      comparison_(core_, recovered.is_rebuilt),
      transfer_(core_, disks_, comparison_, recovered, [this] { StepDown(); }),
      heads_(core_, recovered.heads),
      fencing_(core_, heads_, recovered,
               [this]() -> std::optional<Micros> {
                 return core_.leader && IsSatisfied() ? std::optional(leads_since_) : std::nullopt;
               }),
      durable_(recovered.head),
      idle_from_(now),
      greatest_round_(core_.acceptor.promised().round) {}

// --- the turn

void Replica::Advance(Micros now, Micros wall) {
  CAIRN_CHECK(now >= core_.now, "a monotonic clock does not go back");
  core_.now = now;
  core_.wall = wall;
  if (writing_since_) {
    core_.election.NoteSyncSoFar(now - *writing_since_);
  }
  requests_.Advance();
  disks_.backpressure().Advance();
}

void Replica::Tick(Micros now, Micros wall) {
  Advance(now, wall);
  // The verdict is from the last heartbeats, which have shown this node's digest to the peers.
  if (comparison_.is_outvoted() && !Ended()) {
    return core_.Exit({ExitReason::Kind::kWrongState});
  }
  stuck_links_.Tick(transfer_.block_fetcher().arrivals());
  HandOnRequests();
  if (core_.leader) {
    AskAll();
    KeepLeading();
    // A round can show that no follower has the undecided block for which these reads wait.
    const Micros timeout = 2 * core_.QuorumRttAtLeast(core_.options.timing.heartbeat);
    requests_.reads().Unconfirm(core_.log().decided(), core_.now - std::min(core_.now, timeout));
    if (StuckOnFullDisks()) {
      requests_.RefuseReadsOnFullDisks();
    }
  } else {
    ConsiderElection();
  }
  // A long wait delays the answers to keep-alives, so leases must not age meanwhile.
  requests_.lease_times().Tick(core_.leader && IsSatisfied() &&
                               backpressure().current_wait() < core_.options.timing.silence);
  requests_.PollLeases();
  if (candidate_ && candidate_->HasPromised(core_.options.self) && core_.now >= next_prepare_) {
    SendPrepares();
  }
  if (core_.now >= core_.last_heartbeat_at + core_.options.timing.heartbeat ||
      IsSatisfied() != was_satisfied_) {
    SendHeartbeats();
    requests_.reads().Forget(core_.now - std::min(core_.now, core_.options.timing.expire));
  }
  requests_.ExpireWaiting();
  TrackProgress();
  fencing_.Tick();
  transfer_.Tick();
  heads_.Tick();
  statements_.Tick();
  FollowMembers();
}

void Replica::Step(const Inbound& inbound) {
  if (Ended() || inbound.from == core_.options.self) {
    return;
  }
  core_.refusal = api::Refusal::kNone;
  if (VersionToRead(inbound.message) > core_.options.supported_version) {
    return;  // like a message that this program can't decode
  }
  if (!Accepts(inbound)) {
    core_.refusal = api::Refusal::kReplaced;
    return;
  }
  if (!core_.IsPeer(inbound.from)) {
    core_.AddGuest(inbound.from);
  }
  core_.election.OnWord(inbound.from, inbound.incarnation, inbound.stamp.run_id, core_.now);
  stuck_links_.OnMessage(inbound);
  Dispatch(inbound);
  FollowMembers();
  // R1: a node that has promised a higher ballot than its own no longer leads or stands.
  if (core_.leader && core_.leader->ballot() != core_.acceptor.promised()) {
    StopLeading();
  }
  if (candidate_ && candidate_->ballot() != core_.acceptor.promised()) {
    candidate_.reset();
  }
}

bool Replica::Accepts(const Inbound& inbound) {
  const Fencing::Verdict verdict = fencing_.Check(inbound);
  if (verdict.era_changed) {
    // What peers have sent so far is of a lost history, which may continue the restored blocks.
    transfer_.Reset();
    core_.election.ForgetHeartbeats();
    candidate_.reset();
  }
  if (verdict.step_down) {
    StepDown();
    ack_to_ = 0;
  }
  return verdict.accept;
}

Effects Replica::TakeEffects() {
  if (Ended()) {
    return {};
  }
  SealBlocks();
  StartProbe();
  TellWatched();
  AnnounceAfterPause();
  if (writing_since_) {
    CAIRN_CHECK(core_.acceptor.only_appended(), "R6: only new blocks collect during a commit");
    Effects effects = std::exchange(core_.effects, {});
    core_.effects.after_sync = std::exchange(effects.after_sync, {});
    return effects;
  }
  const bool must_write = transfer_.PrepareWrite();
  paxos::Acceptor::Changes changes = core_.acceptor.TakeChanges();
  if (changes.any || must_write || ShouldStoreDecided()) {
    core_.effects.write.needed = true;
    core_.effects.write.is_idle = !changes.any && !must_write;
    core_.effects.write.promise = changes.promise;
    core_.effects.write.head = {core_.acceptor.promised(), core_.acceptor.accepted(),
                                core_.log().tip(), core_.log().decided()};
    core_.effects.write.blocks = std::move(changes.blocks);
    transfer_.CompleteWrite();
    core_.effects.write.only_appends = changes.only_appends && core_.IsFormed() && !Ended() &&
                                       core_.effects.write.repaired.empty();
    writing_since_ = core_.now;
  }
  return std::exchange(core_.effects, {});
}

bool Replica::ShouldStoreDecided() const {
  // The leader goes first. If all disks stall, its followers then stall too, and do not replace it.
  const Micros due = idle_from_ + (core_.leader ? kStoreDecidedAfter * 3 / 4 : kStoreDecidedAfter);
  // R7: a suspected old copy must not raise the number of commits by which its peers recognize it.
  return core_.log().decided() > durable_.decided && core_.now >= due && disks_.HasFreeSpace() &&
         !Doubted();
}

bool Replica::AwaitsCommit() const {
  // A disk that stalls must stop the loop, too: the health checks and the watchdog look at its turns.
  return writing_since_ &&
         (Ended() || core_.now - *writing_since_ >= core_.options.timing.stall ||
          !core_.acceptor.only_appended() || core_.acceptor.unwritten_bytes() > kMaxBlockBytes ||
          core_.effects.after_sync.size() > kMostHeldMessages);
}

void Replica::OnDurable(Effects* effects) {
  CAIRN_CHECK(effects->write.needed == writing_since_.has_value(),
              "writes become durable in order");
  if (writing_since_) {
    // After a slow commit the next block comes late, because the other disks may be slow too.
    idle_from_ = core_.now + (core_.now - *writing_since_);
  }
  writing_since_.reset();
  if (has_stopped_voting_ && effects->write.needed) {
    effects->after_sync.clear();
  }
  if (Ended()) {
    effects->after_sync.clear();
    return;
  }
  CAIRN_CHECK(!core_.acceptor.changed() || effects->write.only_appends,
              "a turn ends before the next one thinks, unless its write only appends");
  if (effects->write.needed) {
    durable_ = effects->write.head;
    transfer_.OnDurable(durable_.decided);
  }
  if (!core_.acceptor.only_appended()) {
    return;  // This write describes an older log or ballot. The votes follow the next one.
  }
  if (core_.leader) {
    core_.leader->OnAccepted(core_.options.self, core_.options.incarnation, durable_.tip);
    CountVotes();
    AnnounceVote();
    TellWatched();
  } else {
    DecideWithLeader();
  }
  if (candidate_ && !candidate_->HasPromised(core_.options.self)) {
    const paxos::Log& log = core_.log();
    candidate_->OnPromise(
        core_.options.self, core_.options.incarnation,
        {candidate_->ballot(), core_.acceptor.accepted(), log.tip(), log.decided(), {}}, log);
    WeighPromises();
  }
  Acknowledge();
  FollowMembers();
  TakeMessages(&effects->after_sync);
}

void Replica::Acknowledge() {
  // A node that has just become leader says nothing about a log that its next write replaces.
  if (ack_to_ == 0 || Doubted() || !core_.acceptor.only_appended()) {
    return;
  }
  const Slot tip = std::min(core_.acceptor.matched(), durable_.tip);
  accepted_.OnSent({core_.acceptor.accepted(), tip}, RepeatAfter(), core_.now);
  core_.SendEarly(ack_to_, paxos::Accepted{core_.acceptor.accepted(), tip});
  if (tip == core_.acceptor.matched()) {
    ack_to_ = 0;
  }
}

void Replica::Apply(Effects* effects) {
  if (Ended()) {
    return;
  }
  ApplyDecided(effects);
  if (core_.machine->users().revision != callers()->users().revision) {
    core_.RebuildCallers(callers()->file(), callers()->admits_users());
    core_.last_heartbeat_at = 0;  // The node that has asked for the change waits for this report.
  }
  if (Ended()) {
    return;
  }
  effects->hash_state = comparison_.BeginHashing();
  transfer_.AfterApply();
  requests_.ServeReads();
  requests_.ServeAdminCalls([this](const Reads::Pending& call) { return Pursue(call); });
  AnswerDeferredBehinds();
  RunHandover();
  heads_.Run();
  ProposeMembers();
  core_.acceptor.Trim(core_.machine->applied(), core_.options.recent_blocks, kRecentBytes);
  HandOver(effects);
}

void Replica::TakeMessages(std::vector<Outbound>* messages) {
  if (core_.acceptor.only_appended()) {
    MoveInto(core_.effects.before_sync, *messages);
  }
  if (!core_.acceptor.changed() && !writing_since_) {
    MoveInto(core_.effects.after_sync, *messages);
  }
}

void Replica::HandOver(Effects* effects) {
  // A discard that waited could meet a file that the driver has finished and reported meanwhile.
  MoveInto(core_.effects.discard, effects->discard);
  if (writing_since_ ? !core_.acceptor.only_appended() : core_.acceptor.changed()) {
    return;  // a new leader must write its log first: the rest goes with the next turn
  }
  TakeMessages(&effects->after_apply);
  MoveInto(core_.effects.serve, effects->serve);
  MoveInto(core_.effects.serve_parts, effects->serve_parts);
  MoveInto(core_.effects.file, effects->file);
  MoveInto(core_.effects.answers, effects->answers);
  MoveInto(core_.effects.applied, effects->applied);
  MoveInto(core_.effects.sign, effects->sign);
  MoveInto(core_.effects.keep, effects->keep);
}

bool Replica::HasWork() const {
  if (Ended()) {
    return false;
  }
  const bool can_seal = MaySeal() && !requests_.IsBatching();
  const bool can_probe = core_.leader && requests_.reads().waiting() &&
                         !core_.leader->ProbeUnderWay() && core_.leader->Ready(core_.log()) &&
                         core_.IsFormed();
  const bool needs_the_disk =
      core_.acceptor.changed() || !core_.effects.after_sync.empty() || transfer_.HasWork();
  return (writing_since_ ? AwaitsCommit() : needs_the_disk) || can_seal || can_probe ||
         MustApply() || requests_.HasReadyRead() || !core_.effects.before_sync.empty() ||
         !core_.effects.answers.empty() || !core_.effects.serve.empty() ||
         !core_.effects.sign.empty() || !core_.effects.keep.empty() ||
         !core_.effects.serve_parts.empty() || !core_.effects.file.empty() ||
         !core_.effects.discard.empty();
}

bool Replica::IsIdle() const {
  const paxos::Log& log = core_.log();
  const bool told = std::ranges::all_of(
      sent_, [&](const auto& sent) { return !core_.leader || sent.second == log.tip(); });
  // A follower whose leader misses a heartbeat must notice in time if others follow.
  const NodeId leader = core_.leader ? 0 : core_.LeaderHint();
  const bool hears = leader == 0 || core_.now <= core_.election.HeardAt(leader) +
                                                     3 * core_.options.timing.heartbeat;
  const Member* const own = core_.members().Find(core_.options.self);
  const bool has_its_role = !core_.members().change_pending &&
                            (IsVoter() || (own != nullptr && own->role == MemberRole::kLearner));
  return was_satisfied_ && core_.now - followed_since_ >= core_.options.timing.settled && told &&
         hears && log.tip() == log.decided() && beat_decided_ == log.decided() &&
         core_.machine->applied() == log.decided() && core_.MaxPeerDecided() <= log.decided() &&
         requests_.empty() && !transfer_.busy() && has_its_role && !writing_since_ &&
         statements_.IsIdle() && !HasWork();
}

bool Replica::IsBatching() const { return MaySeal() && requests_.IsBatching(); }

void Replica::HandOnRequests() {
  // While the cluster forms, a leader can decide nothing: treat requests as if there were none.
  const NodeId leader = core_.IsFormed() ? core_.LeaderHint() : 0;
  Ballot ballot;
  if (core_.leader && leader != 0) {
    ballot = core_.leader->ballot();
  } else if (leader != 0) {
    ballot = core_.election.Last(leader)->promised;
  }
  requests_.FollowLeader(leader, ballot);
  if (std::exchange(followed_, ballot) != ballot) {
    followed_since_ = core_.now;
  }
}

void Replica::FollowMembers() {
  core_.UpdateContacts();
  if (std::exchange(contacts_number_, contacts().generation) == contacts().generation) {
    return;
  }
  next_prepare_ = core_.now;  // a candidate asks its new peers at once
  std::erase_if(sent_, [this](const auto& sent) { return !core_.IsPeer(sent.first); });
  for (const NodeId node : core_.election.peers()) {
    sent_.try_emplace(node, core_.log().tip());  // a new peer says what it lacks
  }
}

void Replica::SetFileAccess(access::FileAccess file) {
  core_.RebuildCallers(std::move(file), callers()->admits_users());
}

void Replica::AdmitUsers() { core_.RebuildCallers(callers()->file(), /*admits_users=*/true); }

bool Replica::HavePeersApplied(Slot slot) const {
  return std::ranges::all_of(core_.election.peers(), [&](NodeId node) {
    return !Hears(node) || LastOf(node)->applied >= slot;
  });
}

void Replica::SetRoom(DiskSpace room) {
  if (disks_.SetSpace(room)) {
    core_.last_heartbeat_at = 0;  // heartbeats go out at once: the leader must know
  }
}

void Replica::StopVoting() {
  has_stopped_voting_ = true;
  core_.effects.after_sync.clear();
  SendHeartbeats();  // The followers can sign only the blocks that they know as decided.
  StepDown();
  SetRoom(DiskSpace::kExhausted);
}

// --- heartbeats

paxos::Heartbeat Replica::Beat() const {
  const paxos::Log& log = core_.log();
  // A node that leaves a cluster without a leader says that it hears nobody. So the others, also those
  // that know no `leaving`, stand at once and do not defer to it.
  const bool stands_aside =
      has_stopped_voting_ || (handover_.leaving() && !IsSatisfied() && !core_.leader);
  paxos::Heartbeat beat{.promised = core_.acceptor.promised(),
                        .leading = core_.leader.has_value(),
                        .satisfied = was_satisfied_,
                        .heard = stands_aside ? 0 : core_.election.HeardMask(core_.now),
                        .accepted = core_.acceptor.accepted(),
                        .tip = log.tip(),
                        .decided = log.decided(),
                        .full = !disks_.HasFreeSpace(),
                        .sent = core_.now,
                        .signer_key = core_.options.signer_key,
                        .watched = core_.now < watched_until_,
                        .speaks = core_.options.supported_version,
                        .version = AdvertisedVersion(core_),
                        .leaving = handover_.leaving(),
                        .base = core_.base.slot,
                        .reserve = !disks_.HasFreeSpace() && !disks_.IsExhausted(),
                        .kept = heads_.stored_size(),
                        .wall = core_.wall};
  beat.lacks_cluster_key = core_.lacks_cluster_key;
  beat.applied = core_.machine->applied();
  transfer_.pruning().FillHeartbeat(&beat);
  return beat;
}

void Replica::SendHeartbeats() {
  if (writing_since_) {
    // Heartbeats wait for the disk, which shows a stall to the peers. Only the newest ones are kept.
    std::erase_if(core_.effects.after_sync, [](const Outbound& held) {
      const auto* const beat = std::get_if<paxos::Heartbeat>(&held.message);
      return beat != nullptr && !beat->behind_blocks;
    });
  }
  was_satisfied_ = IsSatisfied();
  paxos::Heartbeat beat = Beat();
  beat.digests = comparison_.PrepareHeartbeat();
  core_.last_heartbeat_at = core_.now;
  beat_decided_ = beat.decided;
  // A follower that gets this one behind the blocks, and lacks some, says so.
  const RetransmitTimer::Position tip = {beat.promised, beat.tip};
  const bool also_behind_blocks =
      core_.leader && tip_said_.IsDue(tip, core_.options.timing.heartbeat / 2, core_.now);
  if (also_behind_blocks) {
    tip_said_.OnSent(tip, core_.options.timing.heartbeat / 2, core_.now);
  }
  for (const NodeId node : core_.election.peers()) {
    core_.election.Echo(node, core_.now, &beat.echo, &beat.held);
    beat.forked = fencing_.ForkedRunOf(node);
    stuck_links_.FillHeartbeat(node, &beat);
    core_.Send(node, beat);
    beat.is_test = stuck_links_.TakeTestRequest(node);
    if (also_behind_blocks || beat.is_test) {
      beat.behind_blocks = true;
      core_.Send(node, beat);
      beat.behind_blocks = beat.is_test = false;
    }
  }
}

}  // namespace cairn::replica
