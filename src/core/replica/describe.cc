// The Replica methods that report its status.

#include <algorithm>

#include "base/common/limits.h"
#include "base/text/text.h"
#include "core/replica/replica.h"
#include "core/replica/upgrade.h"

namespace cairn::replica {
namespace {

/// A vote that only the leader knows to be decided is lost with the leader. It is safe once the
/// voter's heartbeat shows the decision, or once a quorum has closed that change or a later one.
bool HasConfirmedVote(const Core& core, NodeId peer) {
  const paxos::Heartbeat* const last = core.election.Last(peer);
  const Members& table = core.members();
  const Slot since = core.log().VoteSince(peer);
  return last != nullptr && core.Votes(peer) &&
         (last->decided >= since || (!table.open && table.voters_changed >= since));
}

}  // namespace

api::Situation Replica::Assess() const {
  using Kind = api::Situation::Kind;
  api::Situation there;
  there.node = core_.options.self;
  there.nodes = core_.members().CountVoters();
  there.removed = core_.RemovedAt();
  there.connected = core_.election.LinkedCount(core_.now);
  there.missing = core_.Missing();
  there.forgetful = core_.Forgetful();
  if (!core_.Formed() || !disks_.RoomForWrites()) {
    there.full = {disks_.Full(), StuckOnFullDisks() ? api::FullDisks::Effect::kStuck
                                 : core_.leader     ? api::FullDisks::Effect::kReadsOnly
                                                    : api::FullDisks::Effect::kNoWrites};
  }
  const std::size_t quorum = paxos::QuorumSize(core_.members());
  const NodeId doubter = fencing_.SuspectedBy();
  const NodeId leader = core_.LeaderHint();
  const auto foreign = std::ranges::find_if(
      there.missing, [this](NodeId node) { return fencing_.IsOfOtherEra(node); });
  if (foreign != there.missing.end() && there.connected < quorum && there.removed == 0) {
    there.kind = Kind::kOtherEra;
    there.other = *foreign;
    return there;
  }
  there.other = doubter != 0 ? doubter : leader;
  there.stuck = stuck_links_.Report();
  there.speaks = core_.options.speaks;
  there.needed = UnspokenVersion(core_).value_or(0);
  const Member* const own = core_.members().Find(there.node);
  const bool joins = own == nullptr || own->role == MemberRole::kJoining ||
                     (core_.options.joins && core_.MustNotForm());
  there.kind = there.removed != 0                                  ? Kind::kRemoved
               : backpressure().IsHung()                           ? Kind::kHung
               : stuck_links_.IsCutOff()                           ? Kind::kStuckLinks
               : there.needed != 0                                 ? Kind::kTooOld
               : transfer_.install().replaces_log()                ? Kind::kInstalling
               : joins                                             ? Kind::kJoining
               : core_.MustNotForm()                               ? Kind::kLostChain
               : fencing_.IsReportedReplaced()                     ? Kind::kNotHeeded
               : doubter != 0                                      ? Kind::kDoubted
               : own->votes() && !IsVoter()                        ? Kind::kReplaced
               : !core_.Formed() && core_.log().tip() > 0          ? Kind::kBlockOneOpen
               : core_.BesideACluster()                            ? Kind::kEmpty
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
  const Micros since = std::max(leads_since_, transfer_.learner().decided_at());
  return core_.leader && !core_.leader->Ready(core_.log()) && !disks_.RoomForWrites() &&
         core_.now - since > core_.options.timing.election;
}

std::uint32_t Replica::AcceptedBy(Slot slot) const {
  std::uint32_t nodes = 0;
  // R12: the members as of the previous slot vote on a block.
  for (const Member& member : core_.log().MembersAt(slot - 1).all) {
    const Incarnation life = member.incarnation != 0 ? member.incarnation : core_.LifeOf(member.id);
    const bool has_it =
        core_.leader && member.votes() && core_.leader->AcceptedBy(member.id, life) >= slot;
    nodes |= has_it ? 1U << member.id : 0U;
  }
  return nodes;
}

api::ReplicaStatus Replica::Report() const {
  api::ReplicaStatus status;
  status.node = core_.options.self;
  status.removed = core_.RemovedAt();
  status.voters = core_.members().CountVoters();
  status.role = status.removed != 0 ? api::NodeRole::kRemoved
                : !IsVoter() || (!core_.Formed() && transfer_.install().replaces_log())
                    ? api::NodeRole::kLearner
                : !core_.Formed() && core_.log().tip() == 0 ? api::NodeRole::kForming
                : core_.leader                              ? api::NodeRole::kLeader
                : candidate_                                ? api::NodeRole::kCandidate
                                                            : api::NodeRole::kFollower;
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
  status.quorum =
      leader != 0 && IsSatisfied() && !backpressure().IsHung() && !stuck_links_.IsCutOff();
  status.stuck = stuck_links_.Report();
  status.heard = core_.election.LinkedCount(core_.now);
  status.missing = core_.Missing();
  status.goal = std::max(status.decided, core_.GoalSlot());
  status.lost = transfer_.learner().lost();
  transfer_.install().Report(&status);
  transfer_.pruning().Report(&status);
  const Micros time = core_.log().tip_block().header.time;
  status.ahead = core_.wall != 0 && time > core_.wall ? time - core_.wall : 0;
  if (const Micros agreed = core_.QuorumTime(); agreed != 0 && core_.HasLinkedQuorum()) {
    status.skew = static_cast<std::int64_t>(core_.wall - agreed);
  }
  status.full = !disks_.HasRoom();
  if (!disks_.RoomForWrites()) {
    status.out_of_space = disks_.Full();
  } else if (status.full) {
    status.out_of_space = {status.node};
  }
  status.version = core_.machine->version();
  status.speaks = core_.options.speaks;
  status.all_speak = SpokenByAll(core_);
  status.leaving = handover_.leaving();
  if (status.leaving) {
    status.words = "node " + std::to_string(status.node) + " is stopping";
  } else {
    const api::Situation situation = Assess();
    status.words = api::Describe(situation);
    status.situation_peer = api::PeerOf(situation);
  }
  return status;
}

api::MembersStatus Replica::ReportMembers() const {
  api::MembersStatus status{.table = members(), .waits = changes_.Waits()};
  if (changes_.HasWork() && !disks_.RoomForWrites() && !disks_.MajorityHasReserve()) {
    status.waits = "free space at " + text::NodesText(disks_.Full());
  }
  for (const NodeId node : core_.election.peers()) {
    if (core_.election.Linked(node, core_.now)) {
      const paxos::Heartbeat& last = *core_.election.Last(node);
      const bool is_unconfirmed = core_.Votes(node) && !HasConfirmedVote(core_, node);
      status.linked.push_back(
          {node, is_unconfirmed ? 0 : core_.LifeOf(node), last.decided, last.speaks});
    }
  }
  return status;
}

Incarnations Replica::ConfirmedVoters() const {
  Incarnations voters = core_.members().incarnations();
  std::erase_if(voters, [this](const auto& voter) {
    return voter.first == core_.options.self ? !IsVoter() : !HasConfirmedVote(core_, voter.first);
  });
  return voters;
}

}  // namespace cairn::replica
