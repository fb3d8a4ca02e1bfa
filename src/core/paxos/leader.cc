#include "core/paxos/leader.h"

#include <algorithm>
#include <utility>

#include "base/common/check.h"
#include "core/paxos/quorum.h"

namespace cairn::paxos {
namespace {

Slot GreatestSlot(const std::map<NodeId, Slot>& slots) {
  Slot greatest = 0;
  for (const auto& [node, slot] : slots) {
    greatest = std::max(greatest, slot);
  }
  return greatest;
}

}  // namespace

void Leader::OnAccepted(NodeId node, Incarnation incarnation, Slot tip) {
  Slot& known = accepted_[node][incarnation];
  known = std::max(known, tip);
}

bool Leader::HasAnswered(NodeId node, Incarnation incarnation) const {
  const auto lives = accepted_.find(node);
  return lives != accepted_.end() && lives->second.contains(incarnation);
}

Slot Leader::AcceptedBy(NodeId node, Incarnation incarnation) const {
  const auto lives = accepted_.find(node);
  if (lives == accepted_.end()) {
    return 0;
  }
  const auto life = lives->second.find(incarnation);
  return life == lives->second.end() ? 0 : life->second;
}

Slot Leader::Tally(const Log& log) const {
  const Slot own = std::min(AcceptedBy(ballot_.node, ballot_.incarnation), log.tip());
  Slot decided = log.decided();
  for (Slot slot = decided + 1; slot <= own; ++slot) {
    const Members& members = log.MembersAt(slot - 1);
    const auto has_it = [&](const Member& voter) {
      const auto lives = accepted_.find(voter.id);
      return lives != accepted_.end() && std::ranges::any_of(lives->second, [&](const auto& life) {
               return life.second >= slot && voter.VotesAs(life.first);
             });
    };
    if (!HasQuorum(members, has_it) ||
        (slot == 1 && !std::ranges::all_of(members.entries, has_it))) {
      break;
    }
    decided = slot;
  }
  return decided;
}

Slot Leader::Announce(NodeId node, const Log& log) {
  const Slot own = std::min(AcceptedBy(ballot_.node, ballot_.incarnation), log.tip());
  const Member* const member = log.members().Find(node);
  if (own <= log.decided() || member == nullptr ||
      !DecidesWithLeader(log, ballot_, node, member->incarnation)) {
    return 0;
  }
  return std::exchange(announced_[node], own) < own ? own : 0;
}

bool Leader::MayBeAhead(NodeId node, const Log& log) const {
  const auto announced = announced_.find(node);
  return announced != announced_.end() && announced->second > log.decided();
}

Slot Leader::ReadPoint(const Log& log) const {
  return std::max(log.decided(), GreatestSlot(announced_));
}

std::uint64_t Leader::StartProbe() {
  CAIRN_CHECK(!ProbeUnderWay(), "one round of confirmation at a time");
  probe_acks_.emplace(ballot_.node, ballot_.incarnation);
  probe_bounds_ = announced_;
  return ++probe_;
}

void Leader::OnProbeAck(NodeId node, Incarnation incarnation, const ProbeAck& ack, const Log& log) {
  if (!ProbeUnderWay() || ack.number != probe_) {
    return;
  }
  probe_acks_.emplace(node, incarnation);
  // The node's decided slot would be no bound, because a restart lowers it.
  if (const auto bound = probe_bounds_.find(node); bound != probe_bounds_.end() &&
                                                   ack.durable_tip != 0 &&
                                                   log.members().IsVoter(node, incarnation)) {
    bound->second = std::min(bound->second, ack.durable_tip);
  }
}

std::optional<Slot> Leader::TryEndProbe(const Log& log) {
  const auto confirms = [this](const Member& voter) {
    return probe_acks_.contains({voter.id, voter.incarnation});
  };
  const Slot bound = GreatestSlot(probe_bounds_);
  if (!ProbeUnderWay() || bound > log.decided() || !HasQuorum(log.members(), confirms)) {
    return std::nullopt;
  }
  probe_acks_.clear();
  return bound;
}

bool Leader::IsConfirmedBy(NodeId node, Incarnation incarnation, const Ballot& promised,
                           const Log& log) const {
  return promised == ballot_ && Ready(log) &&
         IsQuorumWithLeader(log.members(), ballot_, node, incarnation);
}

}  // namespace cairn::paxos
