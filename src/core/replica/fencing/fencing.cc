#include "core/replica/fencing/fencing.h"

#include <algorithm>
#include <string>
#include <utility>
#include <variant>

#include "base/common/limits.h"

namespace cairn::replica {
namespace {

/// A node that is silent for less than this may only be restarting, so an older directory must not
/// take its place.
constexpr Micros kSuccessorSilent = 3 * kSecond;
constexpr Micros kAskToReturnEvery = kSecond;

/// Whether the signer lists lead from this incarnation to the present ones in steps that each
/// replace a minority of the nodes, which a recovery never does.
bool LeadsByReadmissions(const std::vector<SignerList>& lists, NodeId node, Incarnation incarnation,
                         Incarnations present) {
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

}  // namespace

Fencing::Fencing(Core& core, const Heads& heads, const Recovered& recovered,
                 std::function<std::optional<Micros>()> leads_since)
    : core_(core),
      heads_(heads),
      leads_since_(std::move(leads_since)),
      era_(recovered.era, core.now),
      peer_memory_(core.options.timing.silence),
      doubts_(core.options.timing.expire, core.options.timing.heartbeat),
      strangers_(2 * core.options.timing.silence),
      began_{core.options.life, recovered.commits, recovered.commits} {}

Fencing::Verdict Fencing::Judge(const Inbound& inbound) {
  if (!Admits(inbound) || !SupportsFloor(inbound)) {
    return {};
  }
  const paxos::Heartbeat* const last = core_.election.Last(inbound.from);
  const Era::Verdict of_era =
      era_.Judge(inbound, core_.log().tip() == 0, last != nullptr && last->satisfied, core_.now);
  Verdict verdict{.era_changed = of_era == Era::Verdict::kTaken};
  if (verdict.era_changed) {
    core_.effects.era = era_.hash();
  } else if (of_era == Era::Verdict::kOther) {
    Report(inbound, {.kind = Stranger::Kind::kOtherEra, .era = inbound.era});
  }
  verdict.accept = (of_era == Era::Verdict::kHeed || verdict.era_changed) && IsCurrent(inbound);
  verdict.step_down = verdict.accept && CheckSuspicion(inbound.from, inbound.seen);
  return verdict;
}

bool Fencing::Admits(const Inbound& inbound) {
  const Members& table = core_.members();
  const FormerMember* removal = table.RemovalOf(inbound.from, inbound.incarnation);
  if (removal == nullptr || removal == table.Leaving()) {
    const auto* beat = std::get_if<paxos::Heartbeat>(&inbound.message);
    const bool is_ahead = beat != nullptr && !beat->behind_blocks &&
                          beat->version >= kFourthVersion && beat->decided > core_.log().decided();
    if (core_.IsPeer(inbound.from) ||
        (is_ahead && inbound.from != 0 && inbound.from <= kMaxNodes)) {
      return true;
    }
    removal = table.RemovalOf(inbound.from);
  }
  if (removal != nullptr) {
    Report(inbound, {.kind = Stranger::Kind::kRemoved, .removed = removal->until});
  }
  return false;
}

bool Fencing::SupportsFloor(const Inbound& inbound) {
  if (const auto* beat = std::get_if<paxos::Heartbeat>(&inbound.message)) {
    old_runs_.erase(inbound.from);
    if (beat->speaks < core_.options.floor) {
      old_runs_[inbound.from] = inbound.stamp.life;
      Report(inbound, {.kind = Stranger::Kind::kOldRelease});
    }
  }
  const auto old = old_runs_.find(inbound.from);
  return old == old_runs_.end() || old->second != inbound.stamp.life;
}

bool Fencing::IsCurrent(const Inbound& inbound) {
  const auto [node, incarnation] = std::pair(inbound.from, inbound.incarnation);
  const auto* ask = std::get_if<AskMemory>(&inbound.message);
  if (core_.machine->IsReplaced(node, incarnation)) {
    // After a recovery that began no era, the sender may know another chain as decided.
    Report(inbound, {.kind = Stranger::Kind::kReplaced});
    if (ask != nullptr && MayReturn(node, incarnation)) {
      core_.Send(node, TellMemory{ask->number, {incarnation, inbound.stamp.life, 0, 0}});
    }
    return false;
  }
  if (IsForked(inbound)) {
    Report(inbound, {.kind = Stranger::Kind::kForked});
    return false;
  }
  if (peer_memory_.Hear(node, incarnation, inbound.stamp, core_.now) ==
      PeerMemory::Hearing::kHeeded) {
    const auto* beat = std::get_if<paxos::Heartbeat>(&inbound.message);
    if (beat != nullptr && beat->forked == core_.options.life) {
      Report(inbound, {.kind = Stranger::Kind::kSaysForked});
    }
    return true;
  }
  if (ask != nullptr) {
    core_.Send(node, TellMemory{ask->number, peer_memory_.About(node, incarnation, inbound.stamp)});
  }
  const std::uint64_t heard = peer_memory_.LifeHeard(node, incarnation, core_.now);
  Report(inbound, {.kind = heard == 0 ? Stranger::Kind::kOlderMemory : Stranger::Kind::kSecondLife,
                   .heard = heard});
  return false;
}

void Fencing::Report(const Inbound& inbound, Stranger stranger) {
  stranger.node = inbound.from;
  stranger.incarnation = inbound.incarnation;
  stranger.life = inbound.stamp.life;
  strangers_.Note(stranger, core_.now);
}

bool Fencing::IsForked(const Inbound& inbound) {
  const auto* blocks = std::get_if<paxos::Blocks>(&inbound.message);
  const auto* promise = std::get_if<paxos::Promise>(&inbound.message);
  const auto* base = std::get_if<Base>(&inbound.message);
  const paxos::Log& log = core_.log();
  if ((base != nullptr && base->slot >= log.first() && base->slot <= log.decided() &&
       !log.Has(base->slot, base->hash)) ||
      (blocks != nullptr && !blocks->by_hash && core_.acceptor.Contradicts(blocks->blocks)) ||
      (promise != nullptr && core_.acceptor.Contradicts(*promise))) {
    forked_[inbound.from] = inbound.stamp.life;
  }
  const auto known = forked_.find(inbound.from);
  return known != forked_.end() && known->second == inbound.stamp.life;
}

/// Only a leader lets a replaced incarnation rejoin, and only if neither it nor a connected peer
/// has heard the successor lately. A node in this era is not from before a recovery. Without an era
/// only the chain can show that, because older releases recovered without beginning an era.
bool Fencing::MayReturn(NodeId node, Incarnation incarnation) const {
  const paxos::Election& election = core_.election;
  const auto hears_it = [&](NodeId other) {
    return election.Linked(other, core_.now) && (election.Last(other)->heard >> node & 1U) != 0;
  };
  const std::optional<Micros> since = leads_since_();
  return since && core_.now - std::max(*since, election.HeardAt(node)) >= kSuccessorSilent &&
         std::ranges::none_of(election.peers(), hears_it) &&
         (!era().IsZero() || !core_.machine->IsFromBeforeARecovery(node, incarnation) ||
          LeadsByReadmissions(heads_.lists(), node, incarnation, core_.machine->incarnations()));
}

void Fencing::Tick() {
  if (!IsReportedReplaced() || core_.now < ask_to_return_at_) {
    return;
  }
  ask_to_return_at_ = core_.now + core_.AtLeast(kAskToReturnEvery);
  return_number_ = core_.Random(0) | 1U;
  for (const NodeId node : core_.election.peers()) {
    core_.Send(node, AskMemory{return_number_});
  }
}

bool Fencing::CheckSuspicion(NodeId from, const Seen& seen) {
  if (!SpeaksAgainst(seen, core_.options.incarnation, began_) ||
      (seen.accused == 0 && doubts_.KnowsThisLife(from))) {
    return false;
  }
  if (const auto number = doubts_.Raise(from, core_.Random(0), core_.now)) {
    core_.Send(from, AskMemory{*number});
  }
  return true;
}

void Fencing::OnAskMemory(NodeId from, const AskMemory& ask) {
  // This node accepts the asker's process run, so it has no evidence of a stale disk.
  core_.Send(from, TellMemory{ask.number, {}});
}

void Fencing::OnTellMemory(NodeId from, const TellMemory& told) {
  if (return_number_ != 0 && told.number == return_number_ &&
      told.seen == Seen{core_.options.incarnation, core_.options.life, 0, 0}) {
    std::string message =
        "node " + std::to_string(from) +
        ", which leads, says that the chain has replaced this data directory by a later "
        "one, and that the later one is silent: this is an older copy of what the node had";
    core_.Exit({ExitReason::Kind::kStaleDisk, 0, std::move(message), from});
    return;
  }
  if (!doubts_.Settle(from, told.number) || told.seen.accused != core_.options.life ||
      !SpeaksAgainst(told.seen, core_.options.incarnation, began_)) {
    return;
  }
  std::string message =
      "node " + std::to_string(from) + " remembers commit " + std::to_string(told.seen.commits) +
      " of this node, whose ledger started this run with " + std::to_string(began_.commits) +
      ", and said so again when it was asked: this is an older copy of what the node had, "
      "and promises made since are lost";
  core_.Exit({ExitReason::Kind::kStaleDisk, 0, std::move(message), from});
}

api::LinkState Fencing::LinkTo(NodeId node) const {
  const auto as = [&](Stranger::Kind kind) { return strangers_.Hears(kind, node, core_.now); };
  return as(Stranger::Kind::kSaysForked)         ? api::LinkState::kForked
         : core_.election.Heard(node, core_.now) ? api::LinkState::kUp
         : as(Stranger::Kind::kOtherEra)         ? api::LinkState::kOtherEra
         : as(Stranger::Kind::kReplaced)         ? api::LinkState::kReplaced
         : as(Stranger::Kind::kForked)           ? api::LinkState::kForked
                                                 : api::LinkState::kSilent;
}

}  // namespace cairn::replica
