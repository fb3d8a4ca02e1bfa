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
         (last->decided >= since || (!table.change_pending && table.voters_changed_slot >= since));
}

}  // namespace

api::NodeCondition Replica::Assess() const {
  using Kind = api::NodeCondition::Kind;
  api::NodeCondition condition;
  condition.node = core_.options.self;
  condition.voter_count = core_.members().CountVoters();
  condition.removed = core_.RemovedAt();
  condition.connected = core_.election.LinkedCount(core_.now);
  condition.missing = core_.MissingVoters();
  condition.lost_data = core_.VotersToReadmit();
  if (!core_.IsFormed() || !disks_.HasSpaceForWrites()) {
    condition.full = {disks_.FullNodes(), StuckOnFullDisks() ? api::FullDisks::Effect::kStuck
                                          : core_.leader     ? api::FullDisks::Effect::kReadsOnly
                                                             : api::FullDisks::Effect::kNoWrites};
  }
  const std::size_t quorum = paxos::QuorumSize(core_.members());
  const NodeId suspected_by = fencing_.SuspectedBy();
  const NodeId leader = core_.LeaderHint();
  const auto other_era_node = std::ranges::find_if(
      condition.missing, [this](NodeId node) { return fencing_.IsInOtherEra(node); });
  if (other_era_node != condition.missing.end() && condition.connected < quorum &&
      condition.removed == 0) {
    condition.kind = Kind::kOtherEra;
    condition.other = *other_era_node;
    return condition;
  }
  if (const NodeId forked = ForkedVoter(); forked != 0) {
    condition.kind = Kind::kForked;
    condition.other = forked;
    return condition;
  }
  condition.other = suspected_by != 0 ? suspected_by : leader;
  condition.stuck = stuck_links_.Report();
  condition.supported_version = core_.options.supported_version;
  condition.required_version = FindUnsupportedVersion(core_).value_or(0);
  const Member* const self_member = core_.members().Find(condition.node);
  const bool joins = self_member == nullptr || self_member->role == MemberRole::kJoining ||
                     (core_.options.is_joining && core_.MustNotForm());
  condition.kind = condition.removed != 0                       ? Kind::kRemoved
                   : backpressure().IsHung()                    ? Kind::kDiskHung
                   : stuck_links_.IsCutOff()                    ? Kind::kStuckLinks
                   : condition.required_version != 0            ? Kind::kReleaseTooOld
                   : transfer_.installer().replaces_log()       ? Kind::kInstalling
                   : joins                                      ? Kind::kJoining
                   : core_.MustNotForm()                        ? Kind::kLostChain
                   : fencing_.IsReportedReplaced()              ? Kind::kReportedReplaced
                   : suspected_by != 0                          ? Kind::kSuspected
                   : self_member->is_voter() && !IsVoter()      ? Kind::kReplaced
                   : !core_.IsFormed() && core_.log().tip() > 0 ? Kind::kBlockOneUndecided
                   : core_.MissedForming()                      ? Kind::kEmpty
                   : !core_.IsFormed()                          ? Kind::kForming
                   : condition.connected < quorum               ? Kind::kNoMajority
                   : condition.connected - condition.lost_data.size() < quorum
                       ? Kind::kMajorityLostData
                   : core_.acceptor.promised().round >= kMaxRound ? Kind::kBallotsExhausted
                   : leader != 0                                  ? Kind::kHasLeader
                   : core_.election.NeighbourContent(core_.now)   ? Kind::kLeaderUnreachable
                                                                  : Kind::kNoLeader;
  return condition;
}

NodeId Replica::ForkedVoter() const {
  if (core_.LeaderHint() != 0 ||
      (core_.HasConnectedQuorum() && !core_.election.NeighbourContent(core_.now))) {
    return 0;  // This node has a leader, or is about to elect one.
  }
  const std::vector<NodeId> missing = core_.MissingVoters();
  const auto forked = std::ranges::find(missing, api::LinkState::kForked,
                                        [this](NodeId node) { return fencing_.LinkTo(node); });
  return forked == missing.end() ? 0 : *forked;
}

void Replica::TrackProgress() {
  const NodeId leader = core_.leader ? 0 : core_.LeaderHint();
  const Slot newest = std::max(core_.log().tip(), leader != 0 ? LastOf(leader)->tip : 0);
  if (core_.machine->applied() >= std::min(awaited_slot_, newest)) {
    awaited_slot_ = newest;
    awaited_since_ = core_.now;
  }
}

std::string Replica::DescribeObstacle() const {
  const Micros limit = core_.options.timing.expire;
  const std::string too_long = " more than " + std::to_string(limit / kSecond) + " s";
  const NodeId leader = core_.leader ? 0 : core_.LeaderHint();
  const auto answers_in_time = [&](NodeId node) {
    const paxos::Heartbeat* const last = LastOf(node);
    return last == nullptr || last->echo == 0 || core_.now <= last->echo + limit;
  };
  if (!disks_.HasSpaceForWrites()) {
    return api::Describe(api::FullDisks{disks_.FullNodes()});
  }
  if (core_.now > awaited_since_ + limit && core_.machine->applied() < awaited_slot_) {
    return "it has waited" + too_long + " for block " + std::to_string(awaited_slot_) +
           ": check the disks and the links of all nodes";
  }
  if (!answers_in_time(leader) ||
      (core_.HasConnectedQuorum() && !core_.HasQuorum(core_.members(), answers_in_time))) {
    return "the leader or a majority takes" + too_long + " to answer: check their disks and links";
  }
  return leader != 0 && core_.MatchedSlot() == 0
             ? "it has not yet compared its chain with the leader's"
             : "";
}

bool Replica::StuckOnFullDisks() const {
  const Micros since = std::max(leads_since_, transfer_.block_fetcher().decided_at());
  const auto blocks_reads = [this](NodeId node) {
    return core_.leader->MayBeAhead(node, core_.log()) && !Hears(node);
  };
  return core_.leader && !disks_.HasSpaceForWrites() &&
         core_.now - since > core_.options.timing.election &&
         (!core_.leader->Ready(core_.log()) ||
          std::ranges::any_of(core_.election.peers(), blocks_reads));
}

std::uint32_t Replica::AcceptedBy(Slot slot) const {
  std::uint32_t nodes = 0;
  // R12: the members as of the previous slot vote on a block.
  for (const Member& member : core_.log().MembersAt(slot - 1).entries) {
    const Incarnation incarnation =
        member.incarnation != 0 ? member.incarnation : core_.IncarnationOf(member.id);
    const bool has_accepted = core_.leader && member.is_voter() &&
                              core_.leader->AcceptedBy(member.id, incarnation) >= slot;
    nodes |= has_accepted ? 1U << member.id : 0U;
  }
  return nodes;
}

api::ReplicaStatus Replica::Report() const {
  api::ReplicaStatus status;
  status.node = core_.options.self;
  status.removed = core_.RemovedAt();
  status.voters = core_.members().CountVoters();
  status.role = status.removed != 0 ? api::NodeRole::kRemoved
                : !IsVoter() || (!core_.IsFormed() && transfer_.installer().replaces_log())
                    ? api::NodeRole::kLearner
                : !core_.IsFormed() && core_.log().tip() == 0 ? api::NodeRole::kForming
                : core_.leader                                ? api::NodeRole::kLeader
                : candidate_                                  ? api::NodeRole::kCandidate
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
  status.obstacle = DescribeObstacle();
  status.stuck = stuck_links_.Report();
  status.heard = core_.election.LinkedCount(core_.now);
  status.missing = core_.MissingVoters();
  status.goal = std::max(status.decided, core_.MaxPeerDecided());
  status.lost = transfer_.block_fetcher().lost_blocks();
  transfer_.installer().FillStatus(&status);
  transfer_.pruning().FillStatus(&status);
  const Micros time = core_.log().tip_block().header.time;
  status.ahead = core_.wall != 0 && time > core_.wall ? time - core_.wall : 0;
  if (const Micros agreed = core_.QuorumWallTime(); agreed != 0 && core_.HasConnectedQuorum()) {
    status.skew = static_cast<std::int64_t>(core_.wall - agreed);
  }
  status.full = !disks_.HasFreeSpace();
  if (!disks_.HasSpaceForWrites()) {
    status.out_of_space = disks_.FullNodes();
  } else if (status.full) {
    status.out_of_space = {status.node};
  }
  status.version = core_.machine->version();
  status.speaks = core_.options.supported_version;
  status.all_speak = VersionSupportedByAll(core_);
  status.leaving = handover_.leaving();
  if (status.leaving) {
    status.words = "node " + std::to_string(status.node) + " is stopping";
  } else {
    const api::NodeCondition condition = Assess();
    status.words = api::Describe(condition);
    status.situation_peer = api::AffectedPeer(condition);
  }
  return status;
}

api::MembersStatus Replica::ReportMembers() const {
  api::MembersStatus status{.table = members(), .waits = changes_.DescribeWait()};
  if (changes_.HasWork() && !disks_.HasSpaceForWrites() && !disks_.MajorityHasReserve()) {
    status.waits = "free space at " + text::NodesText(disks_.FullNodes());
  }
  for (const NodeId node : core_.election.peers()) {
    if (core_.election.Linked(node, core_.now)) {
      const paxos::Heartbeat& last = *core_.election.Last(node);
      const bool is_unconfirmed = core_.Votes(node) && !HasConfirmedVote(core_, node);
      status.linked.push_back(
          {node, is_unconfirmed ? 0 : core_.IncarnationOf(node), last.decided, last.speaks});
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
