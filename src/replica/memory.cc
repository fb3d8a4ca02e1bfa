// Which senders this node heeds, and what others remember of it (R7; peer_memory.h explains why).

#include "replica/replica.h"
#include "replica/transfer/install.h"

namespace cairn::replica {
namespace {

/// A node that is silent for less may only be restarting: an older directory does not take its place.
constexpr Micros kSuccessorSilent = 3 * kSecond;
constexpr Micros kAskToReturnEvery = kSecond;

/// Whether the lists of signers lead from this incarnation to the present ones in steps that each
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

bool Replica::Admits(const Inbound& inbound) {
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
    strangers_.Note({.kind = Stranger::Kind::kRemoved,
                     .node = inbound.from,
                     .incarnation = inbound.incarnation,
                     .life = inbound.stamp.life,
                     .removed = removal->until},
                    core_.now);
  }
  return false;
}

bool Replica::Heeds(const Inbound& inbound) {
  const auto [node, incarnation] = std::pair(inbound.from, inbound.incarnation);
  if (!SharesEra(inbound)) {
    return false;
  }
  if (core_.machine->IsReplaced(node, incarnation)) {
    // After a recovery that began no era, that node may know another chain as decided.
    strangers_.Note({Stranger::Kind::kReplaced, node, incarnation, inbound.stamp.life, 0},
                    core_.now);
    const auto* ask = std::get_if<AskMemory>(&inbound.message);
    if (ask != nullptr && MayReturn(node, incarnation)) {
      core_.Send(node, TellMemory{ask->number, {incarnation, inbound.stamp.life, 0, 0}});
    }
    return false;
  }
  if (IsForked(inbound)) {
    strangers_.Note({Stranger::Kind::kForked, node, incarnation, inbound.stamp.life, 0}, core_.now);
    return false;
  }
  const PeerMemory::Hearing hearing =
      peer_memory_.Hear(node, incarnation, inbound.stamp, core_.now);
  if (hearing == PeerMemory::Hearing::kHeeded) {
    HearMemory(node, inbound.seen);
    const auto* beat = std::get_if<paxos::Heartbeat>(&inbound.message);
    if (beat != nullptr && beat->forked == core_.options.life) {
      strangers_.Note({Stranger::Kind::kSaysForked, node, incarnation, inbound.stamp.life, 0},
                      core_.now);
    }
    return true;
  }
  if (const auto* ask = std::get_if<AskMemory>(&inbound.message)) {
    const Seen seen = peer_memory_.About(node, incarnation, inbound.stamp);
    core_.Send(node, TellMemory{ask->number, seen});
  }
  const std::uint64_t heard = peer_memory_.LifeHeard(node, incarnation, core_.now);
  strangers_.Note({heard == 0 ? Stranger::Kind::kOlderMemory : Stranger::Kind::kSecondLife, node,
                   incarnation, inbound.stamp.life, heard},
                  core_.now);
  return false;
}

bool Replica::SharesEra(const Inbound& inbound) {
  const paxos::Heartbeat* const last = core_.election.Last(inbound.from);
  const Era::Verdict verdict =
      era_.Judge(inbound, core_.log().tip() == 0, last != nullptr && last->satisfied, core_.now);
  if (verdict == Era::Verdict::kTaken) {
    core_.effects.era = era_.hash();
    // What peers have sent so far is of a lost history, which may continue the restored blocks.
    learner_.ForgetPieces();
    install_->Forget();
    candidate_.reset();
  } else if (verdict == Era::Verdict::kOther) {
    strangers_.Note({Stranger::Kind::kOtherEra, inbound.from, inbound.incarnation,
                     inbound.stamp.life, 0, inbound.era},
                    core_.now);
  }
  return verdict == Era::Verdict::kHeed || verdict == Era::Verdict::kTaken;
}

bool Replica::IsForked(const Inbound& inbound) {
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

/// Only a leader says so, and only if no node that it hears has heard the successor lately. A node
/// of this node's era is not from before a recovery. Without an era only the chain can tell, because older
/// programs recovered a cluster without beginning one.
bool Replica::MayReturn(NodeId node, Incarnation incarnation) const {
  const paxos::Election& election = core_.election;
  const auto hears_it = [&](NodeId other) {
    return election.Linked(other, core_.now) && (election.Last(other)->heard >> node & 1U) != 0;
  };
  return core_.leader && IsSatisfied() &&
         core_.now - std::max(leads_since_, election.HeardAt(node)) >= kSuccessorSilent &&
         std::ranges::none_of(election.peers(), hears_it) &&
         (!era().IsZero() || !core_.machine->IsFromBeforeARecovery(node, incarnation) ||
          LeadsByReadmissions(heads_.lists(), node, incarnation, core_.machine->incarnations()));
}

void Replica::AskToReturn() {
  if (core_.now >= replaced_until_ || core_.now < ask_to_return_at_) {
    return;
  }
  ask_to_return_at_ = core_.now + core_.AtLeast(kAskToReturnEvery);
  return_number_ = core_.Random(0) | 1U;
  for (const NodeId node : core_.election.peers()) {
    core_.Send(node, AskMemory{return_number_});
  }
}

void Replica::HearMemory(NodeId from, const Seen& seen) {
  if (!SpeaksAgainst(seen, core_.options.incarnation, began_) ||
      (seen.accused == 0 && doubts_.KnowsThisLife(from))) {
    return;
  }
  if (const auto number = doubts_.Raise(from, core_.Random(0), core_.now)) {
    core_.Send(from, AskMemory{*number});
  }
  if (core_.leader) {
    StopLeading();
  }
  candidate_.reset();
  ack_to_ = 0;
}

void Replica::OnAskMemory(NodeId from, Incarnation /*incarnation*/, const AskMemory& ask) {
  // This node heeds the asker's life, so it remembers nothing against it.
  core_.Send(from, TellMemory{ask.number, {}});
}

void Replica::OnTellMemory(NodeId from, Incarnation /*incarnation*/, const TellMemory& told) {
  if (return_number_ != 0 && told.number == return_number_ &&
      told.seen == Seen{core_.options.incarnation, core_.options.life, 0, 0}) {
    std::string message =
        "node " + std::to_string(from) +
        ", which leads, says that the chain has replaced this data directory by a later "
        "one, and that the later one is silent: this is an older copy of what the node had";
    core_.Exit({ExitReason::Kind::kStaleDisk, 0, std::move(message)});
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
  core_.Exit({ExitReason::Kind::kStaleDisk, 0, std::move(message)});
}

}  // namespace cairn::replica
