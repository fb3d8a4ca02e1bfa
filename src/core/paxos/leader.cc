#include "core/paxos/leader.h"

#include <algorithm>

#include "base/common/check.h"
#include "core/paxos/quorum.h"

namespace cairn::paxos {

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

std::uint64_t Leader::StartProbe() {
  CAIRN_CHECK(!ProbeUnderWay(), "one round of confirmation at a time");
  probe_acks_.emplace(ballot_.node, ballot_.incarnation);
  return ++probe_;
}

bool Leader::OnProbeAck(NodeId node, Incarnation incarnation, std::uint64_t number,
                        const Log& log) {
  if (!ProbeUnderWay() || number != probe_) {
    return false;
  }
  probe_acks_.emplace(node, incarnation);
  const auto confirms = [this](const Member& voter) {
    return probe_acks_.contains({voter.id, voter.incarnation});
  };
  if (!HasQuorum(log.members(), confirms)) {
    return false;
  }
  probe_acks_.clear();
  return true;
}

bool Leader::IsConfirmedBy(NodeId node, Incarnation incarnation, const Ballot& promised,
                           const Log& log) const {
  const auto confirms = [&](const Member& voter) {
    return (voter.id == node && voter.incarnation == incarnation) ||
           (voter.id == ballot_.node && voter.incarnation == ballot_.incarnation);
  };
  return promised == ballot_ && Ready(log) && HasQuorum(log.members(), confirms);
}

}  // namespace cairn::paxos
