#include "client/membership_view.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "config/members_file.h"

namespace cairn::client {
namespace {

constexpr Micros kMembershipPollInterval = 100'000;

/// A node of an older era may have a later table, but has no quorum.
const api::StatusReport* MostCurrentReport(const std::vector<NodeReport>& reports) {
  const auto rank = [](const api::StatusReport& report) {
    return std::tuple(report.replica.quorum, report.members.table.changed_slot,
                      report.replica.role == api::NodeRole::kLeader, report.replica.decided);
  };
  const api::StatusReport* best = nullptr;
  for (const NodeReport& node : reports) {
    if (node.report && (best == nullptr || rank(*best) < rank(*node.report))) {
      best = &*node.report;
    }
  }
  return best;
}

/// Returns the leader of the highest ballot that has a quorum, or 0. The leader's own report
/// overrides what a follower still believes.
NodeId FindReportedLeader(const std::vector<NodeReport>& reports) {
  const api::ReplicaStatus* best = nullptr;
  for (const NodeReport& node : reports) {
    if (!node.report || !node.report->replica.quorum || node.report->replica.leader == 0) {
      continue;
    }
    const api::ReplicaStatus& status = node.report->replica;
    const api::StatusReport* const leader = FindReport(reports, status.leader);
    const bool is_denied = leader != nullptr && (leader->replica.role != api::NodeRole::kLeader ||
                                                 !leader->replica.quorum);
    if (!is_denied && (best == nullptr || best->ballot < status.ballot)) {
      best = &status;
    }
  }
  return best == nullptr ? 0 : best->leader;
}

bool IsFollowedByMajority(const std::vector<NodeReport>& reports, const api::StatusReport& leader) {
  const Members& table = leader.members.table;
  const auto follows = [&](const NodeReport& node) {
    return node.report && node.report->replica.leader == leader.replica.node &&
           node.report->era == leader.era && IsVotingNode(table, *node.report);
  };
  const std::size_t voters = table.entries.empty() ? reports.size() : table.CountVoters();
  return static_cast<std::size_t>(std::ranges::count_if(reports, follows)) >= QuorumOf(voters);
}

/// `own` is the member's report, and `leader` a leader's report with its links. Both may be null.
MemberState BuildMemberState(const Member& member, const api::StatusReport* own,
                             const api::StatusReport* leader) {
  MemberState state{.member = member};
  if (own != nullptr) {
    const api::NodeRole role = own->replica.role;
    state.connected = true;
    state.is_active_voter = member.is_voter() && role != api::NodeRole::kLearner &&
                            role != api::NodeRole::kRemoved && role != api::NodeRole::kPaused &&
                            (own->incarnation == 0 || member.VotesAs(own->incarnation));
    state.decided = own->replica.decided;
    state.supported_version = own->replica.speaks;
  }
  if (leader == nullptr || leader == own) {
    return state;
  }
  const std::vector<api::PeerProgress>& linked = leader->members.linked;
  const auto peer = std::ranges::find(linked, member.id, &api::PeerProgress::node);
  state.connected = peer != linked.end();
  // Until the leader can confirm the incarnation, only the member's own report shows that it votes.
  state.is_active_voter =
      state.connected &&
      (peer->incarnation == 0 ? state.is_active_voter : member.VotesAs(peer->incarnation));
  // The node that replied to this client may be the one that this member has replaced.
  if (state.connected && (own == nullptr || own->incarnation != peer->incarnation)) {
    state.decided = peer->decided;
    state.supported_version = peer->speaks;
  }
  return state;
}

}  // namespace

const MemberState* MembershipView::Find(NodeId node) const {
  const auto found = std::ranges::find_if(
      members, [node](const MemberState& state) { return state.member.id == node; });
  return found == members.end() ? nullptr : &*found;
}

std::size_t MembershipView::CountActiveVoters() const {
  return static_cast<std::size_t>(std::ranges::count(members, true, &MemberState::is_active_voter));
}

std::size_t MembershipView::CountTolerableFailures() const {
  const std::size_t active = CountActiveVoters();
  return active - std::min<std::size_t>(active, QuorumOf(table.CountVoters()));
}

const api::StatusReport* FindReport(const std::vector<NodeReport>& reports, NodeId node) {
  const auto found = std::ranges::find(reports, node, &NodeReport::node);
  return found == reports.end() || !found->report ? nullptr : &*found->report;
}

bool IsVotingNode(const Members& table, const api::StatusReport& node) {
  const api::NodeRole role = node.replica.role;
  const Member* const member = table.Find(node.replica.node);
  // A node reports no table until it has applied the block that names the members.
  return (role == api::NodeRole::kLeader || role == api::NodeRole::kFollower ||
          role == api::NodeRole::kCandidate) &&
         (table.entries.empty() || (member != nullptr && member->VotesAs(node.incarnation)));
}

MembershipView BuildMembershipView(const std::vector<NodeReport>& reports) {
  MembershipView membership;
  const api::StatusReport* const best = MostCurrentReport(reports);
  if (best != nullptr) {
    membership.is_known = true;
    membership.table = best->members.table;
    membership.decided = std::max(best->replica.decided, best->replica.goal);
    membership.waiting_for = best->members.waits;
    membership.cluster_key = best->cluster_key;
  }
  membership.leader = FindReportedLeader(reports);
  const api::StatusReport* const leader = FindReport(reports, membership.leader);
  membership.is_leader_confirmed = leader != nullptr && IsFollowedByMajority(reports, *leader);
  const bool has_leader_links = !membership.table.entries.empty() && leader == best;
  if (membership.table.entries.empty()) {
    for (const NodeReport& node : reports) {
      membership.table.entries.push_back({.id = node.node});
    }
  }
  for (const Member& member : membership.table.entries) {
    MemberState state =
        BuildMemberState(member, FindReport(reports, member.id), has_leader_links ? best : nullptr);
    state.behind = membership.decided -
                   std::min(membership.decided, state.decided.value_or(membership.decided));
    membership.members.push_back(std::move(state));
  }
  return membership;
}

ClusterReports PollAllNodes(Client& client) {
  std::vector<NodeReport> reports = client.StatusOfAll(/*with_others=*/true);
  const std::vector<config::NodeAddress> members = client.nodes();
  ClusterReports result;
  for (NodeReport& node : reports) {
    if (std::ranges::count(members, node.node, &config::NodeAddress::id) > 0) {
      result.members.push_back(std::move(node));
    } else if (node.report) {
      result.non_members.push_back(std::move(node));
    }
  }
  return result;
}

Status AwaitMembership(Client& client, MembershipView* membership) {
  const Environment& environment = client.environment();
  const Micros deadline = environment.now() + client.timeout();
  while (true) {
    const std::vector<NodeReport> reports = client.StatusOfAll();
    *membership = BuildMembershipView(reports);
    for (MemberState& state : membership->members) {
      const config::NodeAddress* const listed = client.cluster().Find(state.member.id);
      if (state.member.address.host.empty() && listed != nullptr) {
        state.member.address = config::ToMember(*listed).address;
      }
    }
    if (membership->leader != 0) {
      return Status::Ok();
    }
    for (const NodeReport& node : reports) {
      if (node.refused != Code::kOk && !membership->is_known) {
        return {node.refused, node.reason};
      }
    }
    if (environment.now() >= deadline) {
      return Status::Unavailable("no node with a majority answers; `cairn status` shows the nodes");
    }
    environment.sleep(kMembershipPollInterval);
  }
}

config::Cluster ClusterWithCurrentMembers(const Client& client) {
  config::Cluster cluster = client.cluster();
  cluster.nodes = client.nodes();
  return cluster;
}

}  // namespace cairn::client
