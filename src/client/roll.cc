#include "client/roll.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "config/members_file.h"

namespace cairn::client {
namespace {

constexpr Micros kRollPause = 100'000;

/// A node of an older era may have a later table, but has no quorum.
const api::StatusReport* BestInformed(const std::vector<NodeReport>& reports) {
  const auto rank = [](const api::StatusReport& report) {
    return std::tuple(report.replica.quorum, report.members.table.changed,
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

/// `own` is the member's report, and `leader` a leader's report with its links. Both may be null.
MemberState StateOfMember(const Member& member, const api::StatusReport* own,
                          const api::StatusReport* leader) {
  MemberState state{.member = member};
  if (own != nullptr) {
    const api::NodeRole role = own->replica.role;
    state.connected = true;
    state.counts = member.votes() && role != api::NodeRole::kLearner &&
                   role != api::NodeRole::kRemoved && role != api::NodeRole::kPaused &&
                   (own->incarnation == 0 || member.VotesAs(own->incarnation));
    state.decided = own->replica.decided;
    state.speaks = own->replica.speaks;
  }
  if (leader == nullptr || leader == own) {
    return state;
  }
  const std::vector<api::PeerProgress>& linked = leader->members.linked;
  const auto heard = std::ranges::find(linked, member.id, &api::PeerProgress::node);
  state.connected = heard != linked.end();
  // Until the leader can confirm the incarnation, only the member's own report shows that it votes.
  state.counts = state.connected &&
                 (heard->incarnation == 0 ? state.counts : member.VotesAs(heard->incarnation));
  // The node that replied to this client may be the one that this member has replaced.
  if (state.connected && (own == nullptr || own->incarnation != heard->incarnation)) {
    state.decided = heard->decided;
    state.speaks = heard->speaks;
  }
  return state;
}

}  // namespace

const MemberState* Roll::Find(NodeId node) const {
  const auto found = std::ranges::find_if(
      members, [node](const MemberState& state) { return state.member.id == node; });
  return found == members.end() ? nullptr : &*found;
}

std::size_t Roll::CountServing() const {
  return static_cast<std::size_t>(std::ranges::count(members, true, &MemberState::counts));
}

std::size_t Roll::CountSpare() const {
  const std::size_t serving = CountServing();
  return serving - std::min<std::size_t>(serving, QuorumOf(table.CountVoters()));
}

const api::StatusReport* ReportOf(const std::vector<NodeReport>& reports, NodeId node) {
  const auto found = std::ranges::find(reports, node, &NodeReport::node);
  return found == reports.end() || !found->report ? nullptr : &*found->report;
}

Roll TakeRoll(const std::vector<NodeReport>& reports) {
  Roll roll;
  const api::StatusReport* const best = BestInformed(reports);
  if (best != nullptr) {
    roll.is_known = true;
    roll.table = best->members.table;
    roll.leader = best->replica.quorum ? best->replica.leader : 0;
    roll.decided = std::max(best->replica.decided, best->replica.goal);
    roll.waits = best->members.waits;
    roll.cluster_key = best->cluster_key;
  }
  const bool names_links =
      !roll.table.all.empty() && roll.leader != 0 && best->replica.role == api::NodeRole::kLeader;
  if (roll.table.all.empty()) {
    for (const NodeReport& node : reports) {
      roll.table.all.push_back({.id = node.node});
    }
  }
  for (const Member& member : roll.table.all) {
    MemberState state =
        StateOfMember(member, ReportOf(reports, member.id), names_links ? best : nullptr);
    state.behind = roll.decided - std::min(roll.decided, state.decided.value_or(roll.decided));
    roll.members.push_back(std::move(state));
  }
  return roll;
}

Survey SurveyNodes(Client& client) {
  std::vector<NodeReport> reports = client.StatusOfAll(/*with_others=*/true);
  const std::vector<config::NodeAddress> members = client.nodes();
  Survey survey;
  for (NodeReport& node : reports) {
    if (std::ranges::count(members, node.node, &config::NodeAddress::id) > 0) {
      survey.members.push_back(std::move(node));
    } else if (node.report) {
      survey.others.push_back(std::move(node));
    }
  }
  return survey;
}

Status AwaitRoll(Client& client, Roll* roll) {
  const Environment& environment = client.environment();
  const Micros deadline = environment.now() + client.timeout();
  while (true) {
    const std::vector<NodeReport> reports = client.StatusOfAll();
    *roll = TakeRoll(reports);
    for (MemberState& state : roll->members) {
      const config::NodeAddress* const listed = client.cluster().Find(state.member.id);
      if (state.member.address.host.empty() && listed != nullptr) {
        state.member.address = config::MemberOf(*listed).address;
      }
    }
    if (roll->leader != 0) {
      return Status::Ok();
    }
    for (const NodeReport& node : reports) {
      if (node.refused != Code::kOk && !roll->is_known) {
        return {node.refused, node.reason};
      }
    }
    if (environment.now() >= deadline) {
      return Status::Unavailable("no node with a majority answers; `cairn status` shows the nodes");
    }
    environment.sleep(kRollPause);
  }
}

config::Cluster WithMembers(const Client& client) {
  config::Cluster cluster = client.cluster();
  cluster.nodes = client.nodes();
  return cluster;
}

}  // namespace cairn::client
