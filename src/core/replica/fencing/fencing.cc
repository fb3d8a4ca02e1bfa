#include "core/replica/fencing/fencing.h"

#include <algorithm>
#include <span>
#include <string>
#include <utility>
#include <variant>

#include "base/common/limits.h"

namespace cairn::replica {
namespace {

/// A node that is silent for less than this may only be restarting, so an older directory must not
/// take its place.
constexpr Micros kMinSuccessorSilence = 3 * kSecond;
constexpr Micros kRejoinQueryInterval = kSecond;

/// Whether the signer lists lead from this incarnation to the present ones in steps that each
/// replace a minority of the nodes, which a recovery never does.
bool IsReplacedByReadmissions(const std::vector<SignerList>& lists, NodeId node,
                              Incarnation incarnation, Incarnations present) {
  for (std::size_t i = lists.size(); i-- > 0;) {
    std::size_t changed = 0;
    for (const auto& [id, signer] : lists[i].signers) {
      const Incarnation later = std::exchange(present[id], signer.incarnation);
      changed += later == signer.incarnation || later == 0 ? 0U : 1U;  // 0: it was removed since
    }
    if (changed >= QuorumOf(lists[i].signers.size())) {
      return false;
    }
    if (present[node] == incarnation) {
      return true;
    }
  }
  return false;
}

/// Whether the message names a decided block that differs from one that this node has decided.
bool ShowsAnotherChain(const Message& message, const paxos::Acceptor& acceptor) {
  const paxos::Log& log = acceptor.log();
  const auto differs = [&log](Slot slot, const Hash& hash) {
    return slot >= log.first() && slot <= log.decided() && !log.Has(slot, hash);
  };
  // A leader's blocks above its decided slot prove nothing, because it may have been replaced.
  const auto contradicts = [&](std::span<const BlockPtr> blocks, Slot decided) {
    const auto is_decided = [decided](const BlockPtr& block) { return block->slot() <= decided; };
    return decided <= log.tip() + kMaxSlotLeap &&
           acceptor.Contradicts({blocks.begin(), std::ranges::partition_point(blocks, is_decided)});
  };
  if (const auto* const accept = std::get_if<paxos::Accept>(&message)) {
    return contradicts({&accept->block, 1}, accept->decided);
  }
  if (const auto* const sync = std::get_if<paxos::AcceptSync>(&message)) {
    return contradicts(sync->blocks, sync->decided) ||
           (sync->decided == sync->tip && differs(sync->tip, sync->tip_hash));
  }
  if (const auto* const blocks = std::get_if<paxos::Blocks>(&message)) {
    return !blocks->by_hash && acceptor.Contradicts(blocks->blocks);
  }
  if (const auto* const promise = std::get_if<paxos::Promise>(&message)) {
    return acceptor.Contradicts(*promise);
  }
  const auto* const base = std::get_if<Base>(&message);
  return base != nullptr && differs(base->slot, base->hash);
}

}  // namespace

Fencing::Fencing(Core& core, const Heads& heads, const RecoveredState& recovered,
                 std::function<std::optional<Micros>()> leads_since)
    : core_(core),
      heads_(heads),
      leads_since_(std::move(leads_since)),
      era_(recovered.era, core.now),
      run_tracker_(core.options.timing.silence),
      suspicions_(core.options.timing.expire, core.options.timing.heartbeat),
      rejections_(2 * core.options.timing.silence),
      start_stamp_{core.options.run_id, recovered.commits, recovered.commits} {}

Fencing::Verdict Fencing::Check(const Inbound& inbound) {
  if (!IsPeerOrGuest(inbound) || !SupportsFloor(inbound)) {
    return {};
  }
  const paxos::Heartbeat* const last = core_.election.Last(inbound.from);
  const Era::Verdict era_verdict =
      era_.Check(inbound, core_.log().tip() == 0, last != nullptr && last->satisfied, core_.now);
  Verdict verdict{.era_changed = era_verdict == Era::Verdict::kAdopted};
  if (verdict.era_changed) {
    core_.effects.era = era_.hash();
  } else if (era_verdict == Era::Verdict::kOtherEra) {
    RecordRejection(inbound, {.kind = RejectedSender::Kind::kOtherEra, .era = inbound.era});
  }
  verdict.accept =
      (era_verdict == Era::Verdict::kAccept || verdict.era_changed) && IsCurrent(inbound);
  verdict.step_down = verdict.accept && CheckSuspicion(inbound.from, inbound.seen);
  return verdict;
}

bool Fencing::IsPeerOrGuest(const Inbound& inbound) {
  const Members& table = core_.members();
  const FormerMember* removal = table.FindRemoval(inbound.from, inbound.incarnation);
  if (removal == nullptr || removal == table.LeavingVoter()) {
    const auto* beat = std::get_if<paxos::Heartbeat>(&inbound.message);
    const bool is_ahead = beat != nullptr && !beat->behind_blocks &&
                          beat->version >= kFourthVersion && beat->decided > core_.log().decided();
    if (core_.IsPeer(inbound.from) ||
        (is_ahead && inbound.from != 0 && inbound.from <= kMaxNodes)) {
      return true;
    }
    removal = table.FindRemoval(inbound.from);
  }
  if (removal != nullptr) {
    RecordRejection(inbound,
                    {.kind = RejectedSender::Kind::kRemoved, .removed_at = removal->end_slot});
  }
  return false;
}

bool Fencing::SupportsFloor(const Inbound& inbound) {
  if (const auto* beat = std::get_if<paxos::Heartbeat>(&inbound.message)) {
    old_release_runs_.erase(inbound.from);
    if (beat->speaks < core_.options.floor) {
      old_release_runs_[inbound.from] = inbound.stamp.run_id;
      RecordRejection(inbound, {.kind = RejectedSender::Kind::kOldRelease});
    }
  }
  const auto old = old_release_runs_.find(inbound.from);
  return old == old_release_runs_.end() || old->second != inbound.stamp.run_id;
}

bool Fencing::IsCurrent(const Inbound& inbound) {
  const auto [node, incarnation] = std::pair(inbound.from, inbound.incarnation);
  const auto* ask = std::get_if<AskMemory>(&inbound.message);
  if (core_.machine->IsReplaced(node, incarnation)) {
    // After a recovery that began no era, the sender may know another chain as decided.
    RecordRejection(inbound, {.kind = RejectedSender::Kind::kReplaced});
    if (ask != nullptr && MayRejoin(node, incarnation)) {
      core_.Send(node, TellMemory{ask->number, {incarnation, inbound.stamp.run_id, 0, 0}});
    }
    return false;
  }
  if (IsForked(inbound)) {
    RecordRejection(inbound, {.kind = RejectedSender::Kind::kForked});
    return false;
  }
  if (run_tracker_.OnMessage(node, incarnation, inbound.stamp, core_.now) ==
      PeerRunTracker::Verdict::kAccepted) {
    const auto* beat = std::get_if<paxos::Heartbeat>(&inbound.message);
    if (beat != nullptr && beat->forked == core_.options.run_id) {
      RecordRejection(inbound, {.kind = RejectedSender::Kind::kReportsFork});
    }
    return true;
  }
  if (ask != nullptr) {
    core_.Send(node, TellMemory{ask->number,
                                run_tracker_.SeenStampForRun(node, incarnation, inbound.stamp)});
  }
  const std::uint64_t active_run_id = run_tracker_.ActiveRunId(node, incarnation, core_.now);
  RecordRejection(inbound, {.kind = active_run_id == 0 ? RejectedSender::Kind::kStaleDisk
                                                       : RejectedSender::Kind::kDuplicateRun,
                            .active_run_id = active_run_id});
  return false;
}

void Fencing::RecordRejection(const Inbound& inbound, RejectedSender rejection) {
  rejection.node = inbound.from;
  rejection.incarnation = inbound.incarnation;
  rejection.run_id = inbound.stamp.run_id;
  rejections_.Record(rejection, core_.now);
}

bool Fencing::IsForked(const Inbound& inbound) {
  if (ShowsAnotherChain(inbound.message, core_.acceptor)) {
    forked_runs_[inbound.from] = inbound.stamp.run_id;
  }
  const auto known = forked_runs_.find(inbound.from);
  return known != forked_runs_.end() && known->second == inbound.stamp.run_id;
}

/// Only a leader lets a replaced incarnation rejoin, and only if neither it nor a connected peer
/// has heard the successor lately. A node in this era is not from before a recovery. Without an era
/// only the chain can show that, because older releases recovered without beginning an era.
bool Fencing::MayRejoin(NodeId node, Incarnation incarnation) const {
  const paxos::Election& election = core_.election;
  const auto hears_node = [&](NodeId other) {
    return election.Linked(other, core_.now) && (election.Last(other)->heard >> node & 1U) != 0;
  };
  const std::optional<Micros> since = leads_since_();
  return since && core_.now - std::max(*since, election.HeardAt(node)) >= kMinSuccessorSilence &&
         std::ranges::none_of(election.peers(), hears_node) &&
         (!era().IsZero() || !core_.machine->IsFromBeforeARecovery(node, incarnation) ||
          IsReplacedByReadmissions(heads_.signer_lists(), node, incarnation,
                                   core_.machine->incarnations()));
}

void Fencing::Tick() {
  if (!IsReportedReplaced() || core_.now < next_rejoin_query_at_) {
    return;
  }
  next_rejoin_query_at_ = core_.now + core_.QuorumRttAtLeast(kRejoinQueryInterval);
  rejoin_nonce_ = core_.Random(0) | 1U;
  for (const NodeId node : core_.election.peers()) {
    core_.Send(node, AskMemory{rejoin_nonce_});
  }
}

bool Fencing::CheckSuspicion(NodeId from, const SeenStamp& seen) {
  if (!IndicatesStaleDisk(seen, core_.options.incarnation, start_stamp_) ||
      (seen.suspect_run_id == 0 && suspicions_.KnowsThisRun(from))) {
    return false;
  }
  if (const auto nonce = suspicions_.Raise(from, core_.Random(0), core_.now)) {
    core_.Send(from, AskMemory{*nonce});
  }
  return true;
}

void Fencing::OnAskMemory(NodeId from, const AskMemory& ask) {
  // This node accepts the asker's process run, so it has no evidence of a stale disk.
  core_.Send(from, TellMemory{ask.number, {}});
}

void Fencing::OnTellMemory(NodeId from, const TellMemory& reply) {
  if (rejoin_nonce_ != 0 && reply.number == rejoin_nonce_ &&
      reply.seen == SeenStamp{core_.options.incarnation, core_.options.run_id, 0, 0}) {
    std::string message =
        "node " + std::to_string(from) +
        ", which leads, says that the chain has replaced this data directory by a later "
        "one, and that the later one is silent: this is an older copy of what the node had";
    core_.Exit({ExitReason::Kind::kStaleDisk, 0, std::move(message), from});
    return;
  }
  if (!suspicions_.Resolve(from, reply.number) ||
      reply.seen.suspect_run_id != core_.options.run_id ||
      !IndicatesStaleDisk(reply.seen, core_.options.incarnation, start_stamp_)) {
    return;
  }
  std::string message =
      "node " + std::to_string(from) + " remembers commit " + std::to_string(reply.seen.commits) +
      " of this node, whose ledger started this run with " + std::to_string(start_stamp_.commits) +
      ", and said so again when it was asked: this is an older copy of what the node had, "
      "and promises made since are lost";
  core_.Exit({ExitReason::Kind::kStaleDisk, 0, std::move(message), from});
}

api::LinkState Fencing::LinkTo(NodeId node) const {
  const auto is_rejected_as = [&](RejectedSender::Kind kind) {
    return rejections_.IsRejected(kind, node, core_.now);
  };
  return is_rejected_as(RejectedSender::Kind::kReportsFork) ? api::LinkState::kForked
         : core_.election.Heard(node, core_.now)            ? api::LinkState::kUp
         : is_rejected_as(RejectedSender::Kind::kOtherEra)  ? api::LinkState::kOtherEra
         : is_rejected_as(RejectedSender::Kind::kReplaced)  ? api::LinkState::kReplaced
         : is_rejected_as(RejectedSender::Kind::kForked)    ? api::LinkState::kForked
                                                            : api::LinkState::kSilent;
}

}  // namespace cairn::replica
