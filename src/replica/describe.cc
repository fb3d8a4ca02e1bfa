// What a replica tells people about itself.

#include <algorithm>

#include "common/limits.h"
#include "replica/install.h"
#include "replica/pruning.h"
#include "replica/replica.h"
#include "replica/upgrade.h"

namespace cairn::replica {

api::Situation Replica::Assess() const {
  using Kind = api::Situation::Kind;
  api::Situation there;
  there.node = core_.options.self;
  there.nodes = core_.options.nodes.size();
  there.connected = core_.election.LinkedCount(core_.now);
  there.missing = core_.Missing();
  there.forgetful = core_.Forgetful();
  if (!core_.Formed() || !disks_.RoomForWrites()) {
    there.full = {disks_.Full(), StuckOnFullDisks() ? api::FullDisks::Effect::kStuck
                                 : core_.leader     ? api::FullDisks::Effect::kReadsOnly
                                                    : api::FullDisks::Effect::kNoWrites};
  }
  const std::size_t quorum = QuorumOf(there.nodes);
  const NodeId doubter = doubts_.Peer(core_.now);
  const NodeId leader = core_.LeaderHint();
  const auto foreign = std::ranges::find_if(there.missing, [this](NodeId node) {
    return strangers_.Hears(Stranger::Kind::kOtherEra, node, core_.now);
  });
  if (foreign != there.missing.end() && there.connected < quorum) {
    there.kind = Kind::kOtherEra;
    there.other = *foreign;
    return there;
  }
  there.other = doubter != 0 ? doubter : leader;
  there.speaks = core_.options.speaks;
  there.needed = UnspokenVersion(core_).value_or(0);
  there.kind = there.needed != 0                                   ? Kind::kTooOld
               : install_->replaces_log()                          ? Kind::kInstalling
               : core_.MustNotForm()                               ? Kind::kLostChain
               : core_.now < replaced_until_                       ? Kind::kNotHeeded
               : doubter != 0                                      ? Kind::kDoubted
               : !IsVoter()                                        ? Kind::kReplaced
               : !core_.Formed() && core_.log().tip() > 0          ? Kind::kBlockOneOpen
               : !core_.Formed()                                   ? Kind::kForming
               : there.connected < quorum                          ? Kind::kNoMajority
               : there.connected - there.forgetful.size() < quorum ? Kind::kMajorityForgot
               : core_.acceptor.promised().round >= kMaxRound      ? Kind::kNoBallotLeft
               : leader != 0                                       ? Kind::kLed
               : core_.election.NeighbourContent(core_.now)        ? Kind::kLeaderOutOfReach
                                                                   : Kind::kNoLeader;
  return there;
}

bool Replica::StuckOnFullDisks() const {
  const Micros since = std::max(leads_since_, learner_.decided_at());
  return core_.leader && !core_.leader->Ready(core_.log()) && !disks_.RoomForWrites() &&
         core_.now - since > core_.options.timing.election;
}

const char* Replica::LinkTo(NodeId node) const {
  const auto as = [&](Stranger::Kind kind) { return strangers_.Hears(kind, node, core_.now); };
  return as(Stranger::Kind::kSaysForked) ? "forked"
         : Hears(node)                   ? "up"
         : as(Stranger::Kind::kOtherEra) ? "other era"
         : as(Stranger::Kind::kReplaced) ? "replaced"
         : as(Stranger::Kind::kForked)   ? "forked"
                                         : "silent";
}

std::uint32_t Replica::AcceptedBy(Slot slot) const {
  std::uint32_t nodes = 0;
  const Incarnations who = core_.log().IncarnationsAt(slot - 1);  // R7: these vote on this block
  for (const NodeId node : core_.options.nodes) {
    const auto known = who.find(node);
    const Incarnation incarnation = known != who.end() ? known->second
                                    : node == core_.options.self
                                        ? core_.options.incarnation
                                        : core_.election.IncarnationOf(node);
    const bool has_it = core_.leader && core_.leader->AcceptedBy(node, incarnation) >= slot;
    nodes |= has_it ? 1U << node : 0U;
  }
  return nodes;
}

api::ReplicaStatus Replica::Report() const {
  api::ReplicaStatus status;
  status.node = core_.options.self;
  status.role = !IsVoter() || (!core_.Formed() && install_->replaces_log()) ? "learner"
                : !core_.Formed() && core_.log().tip() == 0                 ? "forming"
                : core_.leader                                              ? "leader"
                : candidate_                                                ? "candidate"
                                                                            : "follower";
  const NodeId leader = core_.LeaderHint();
  status.leader = leader;
  status.promised = core_.acceptor.promised();
  status.accepted = core_.acceptor.accepted();
  if (core_.leader) {
    status.ballot = core_.leader->ballot();
  } else if (leader != 0) {
    status.ballot = core_.election.Last(leader)->promised;
  }
  status.decided = core_.log().decided();
  status.applied = core_.machine->applied();
  status.tip = core_.log().tip();
  status.tip_hash = core_.log().tip_hash();
  status.quorum = leader != 0 && IsSatisfied();
  status.heard = core_.election.LinkedCount(core_.now);
  status.missing = core_.Missing();
  status.goal = std::max(status.decided, core_.GoalSlot());
  status.lost = learner_.lost();
  install_->Report(&status);
  pruning_->Report(&status);
  const Micros time = core_.log().tip_block().header.time;
  status.ahead = core_.wall != 0 && time > core_.wall ? time - core_.wall : 0;
  status.full = !disks_.HasRoom();
  status.version = core_.machine->version();
  status.speaks = core_.options.speaks;
  status.all_speak = SpokenByAll(core_);
  status.leaving = handover_.leaving();
  status.words = status.leaving ? "node " + std::to_string(status.node) + " is stopping"
                                : api::Describe(Assess());
  return status;
}

}  // namespace cairn::replica
