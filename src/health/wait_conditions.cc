#include "health/wait_conditions.h"

#include <algorithm>
#include <utility>

#include "base/text/text.h"
#include "client/catch_up_blocker.h"
#include "client/link/wait_times.h"
#include "client/membership_view.h"
#include "health/summary.h"

namespace cairn::health {
namespace {

std::string NodeMessage(NodeId node, const std::string& message) {
  return "node " + std::to_string(node) + " " + message;
}

/// One round of status reports. Functions such as WhyNotDown return "" if their condition holds.
class WaitRound {
 public:
  explicit WaitRound(client::ClusterReports reports)
      : members_(std::move(reports.members)),
        nodes_(std::move(reports.non_members)),
        summary_(Summarize(members_)),
        leader_(summary_.roll.is_leader_confirmed ? client::FindReport(members_, summary_.leader)
                                                  : nullptr) {
    nodes_.insert(nodes_.begin(), members_.begin(), members_.end());
  }
  WaitRound(const WaitRound&) = delete;
  WaitRound& operator=(const WaitRound&) = delete;

  [[nodiscard]] const api::StatusReport* leader() const { return leader_; }
  [[nodiscard]] bool HasAnyReport() const {
    return std::ranges::any_of(nodes_, [](const auto& node) { return node.report.has_value(); });
  }
  [[nodiscard]] Status FirstRefusal() const {
    const auto found =
        std::ranges::find_if(nodes_, [](const auto& node) { return node.refused != Code::kOk; });
    return found == nodes_.end() ? Status::Ok() : Status(found->refused, found->reason);
  }

  /// Returns the unmet conditions, or "". A node has caught up once it has applied `target_slot`.
  [[nodiscard]] std::string DescribeUnmet(const WaitConditions& conditions,
                                          Slot target_slot) const {
    std::vector<std::string> reasons;
    reasons.reserve(conditions.up.size());
    for (const NodeId node : conditions.up) {
      reasons.push_back(client::FindReport(nodes_, node) != nullptr ? "" : WhyNotUp(node));
    }
    for (const NodeId node : conditions.down) {
      reasons.push_back(WhyNotDown(node));
    }
    for (const client::NodeReport& node : nodes_) {
      if (conditions.no_leader && node.report &&
          node.report->replica.role == api::NodeRole::kLeader) {
        reasons.push_back(NodeMessage(node.node, "still leads"));
      }
    }
    if (conditions.NeedsLeader() && leader_ == nullptr) {
      reasons.push_back(summary_.quorum ? "no majority follows one leader" : summary_.words);
    } else if (leader_ != nullptr) {
      CheckLeaderConditions(conditions, target_slot, &reasons);
    }
    std::string message;
    for (const std::string& unmet : reasons) {
      if (!unmet.empty() && message.find(unmet) == std::string::npos) {
        message += (message.empty() ? "" : "; ") + unmet;
      }
    }
    return message;
  }

  /// Returns an error if a node reports something that keeps a condition from ever holding.
  [[nodiscard]] Status CheckObstacles(const WaitConditions& conditions, Slot target_slot) const {
    if (leader_ == nullptr) {
      return conditions.NeedsLeader() ? CheckDiskSpace() : Status::Ok();
    }
    for (const client::NodeReport& report : nodes_) {
      const NodeId id = report.node;
      const auto contains = [id](const std::vector<NodeId>& ids) {
        return std::ranges::count(ids, id) > 0;
      };
      const bool needs_vote = contains(conditions.readmitted);
      const bool needs_tip = conditions.same_tip && !contains(conditions.down) &&
                             client::FindReport(members_, id) != nullptr;
      const bool is_awaited = report.report && (((needs_vote || contains(conditions.caught_up)) &&
                                                 !WhyNotCaughtUp(id, target_slot).empty()) ||
                                                (needs_vote && !WhyNotVoting(id).empty()) ||
                                                (needs_tip && !WhyNotAtTip(id).empty()));
      if (const std::string reason =
              is_awaited ? client::FindCatchUpBlocker(nodes_, id, needs_vote) : "";
          !reason.empty()) {
        return {Code::kConditionFailed, reason};
      }
    }
    return Status::Ok();
  }

 private:
  /// Returns kFull if full disks leave too few voters for an election. Bootstrap needs all voters.
  [[nodiscard]] Status CheckDiskSpace() const {
    const client::MembershipView& membership = summary_.roll;
    const std::size_t voters = membership.table.CountVoters();
    std::size_t full = 0;
    std::string reason;
    for (const client::NodeReport& node : members_) {
      if (node.report && node.report->replica.full && membership.table.HasVoter(node.node)) {
        reason += full++ == 0 ? "" : "; ";
        reason += client::DescribeFullDisk(*node.report);
      }
    }
    const std::size_t needed = membership.decided == 0 ? voters : QuorumOf(voters);
    return full > 0 && voters - full < needed ? Status::Full(reason) : Status::Ok();
  }

  void CheckLeaderConditions(const WaitConditions& conditions, Slot target_slot,
                             std::vector<std::string>* reasons) const {
    if (leader_->replica.node == conditions.old_leader) {
      reasons->push_back(NodeMessage(conditions.old_leader, "still leads"));
    }
    if (conditions.has_cluster_key && leader_->cluster_key.empty()) {
      reasons->emplace_back("the cluster has no key yet");
    }
    for (const NodeId node : conditions.caught_up) {
      reasons->push_back(WhyNotCaughtUp(node, target_slot));
    }
    for (const NodeId node : conditions.readmitted) {
      const std::string blocks = WhyNotCaughtUp(node, target_slot);
      reasons->push_back(blocks.empty() ? WhyNotVoting(node) : blocks);
    }
    for (const client::NodeReport& node : members_) {
      if (conditions.same_tip && std::ranges::count(conditions.down, node.node) == 0) {
        reasons->push_back(WhyNotAtTip(node.node));
      }
    }
  }

  [[nodiscard]] std::string WhyNotDown(NodeId id) const {
    for (const client::NodeReport& node : nodes_) {
      if (node.node == id && (node.report || node.refused != Code::kOk)) {
        return NodeMessage(id, "still answers");
      }
    }
    for (const client::NodeReport& node : nodes_) {
      const auto is_link_up = [id](const api::LinkStatus& link) {
        return link.peer == id && link.state == api::LinkState::kUp;
      };
      // A paused node does not notice that a link has gone down.
      if (node.report && node.report->replica.role != api::NodeRole::kPaused &&
          std::ranges::any_of(node.report->links, is_link_up)) {
        return NodeMessage(node.node, "still hears node " + std::to_string(id));
      }
    }
    return "";
  }

  [[nodiscard]] std::string WhyNotUp(NodeId id) const {
    const auto node = std::ranges::find(nodes_, id, &client::NodeReport::node);
    return NodeMessage(
        id, node != nodes_.end() && node->is_starting ? "is still starting" : "does not answer");
  }

  /// Requires a leader, as do WhyNotVoting and WhyNotAtTip.
  [[nodiscard]] std::string WhyNotCaughtUp(NodeId id, Slot target_slot) const {
    const api::StatusReport* const node = client::FindReport(nodes_, id);
    if (node == nullptr) {
      return WhyNotUp(id);
    }
    const api::ReplicaStatus& status = node->replica;
    if (status.applied < target_slot) {
      return NodeMessage(id, "has applied slot " + std::to_string(status.applied) + " of " +
                                 std::to_string(target_slot));
    }
    if (node->era != leader_->era) {
      return NodeMessage(id, "has its data from before a restore");
    }
    const bool repairs = status.lost > 0 || status.lost_parts > 0 || status.installs != 0;
    return repairs ? NodeMessage(id, "still repairs its disk") : "";
  }

  /// Requires: the node has answered.
  [[nodiscard]] std::string WhyNotVoting(NodeId id) const {
    const api::StatusReport& node = *client::FindReport(nodes_, id);
    if (!client::IsVotingNode(leader_->members.table, node)) {
      return NodeMessage(id, "does not vote");
    }
    return node.replica.leader == leader_->replica.node
               ? ""
               : NodeMessage(id, "does not follow the leader");
  }

  [[nodiscard]] std::string WhyNotAtTip(NodeId id) const {
    if (std::string blocks = WhyNotCaughtUp(id, leader_->replica.tip); !blocks.empty()) {
      return blocks;
    }
    const api::ReplicaStatus& status = client::FindReport(nodes_, id)->replica;
    if (status.tip_hash != leader_->replica.tip_hash) {
      return NodeMessage(id,
                         "has another tip than the leader, at slot " + std::to_string(status.tip));
    }
    // A voter that acts as a learner still waits for the block that restores its vote.
    return status.role == api::NodeRole::kLearner && leader_->members.table.HasVoter(id)
               ? WhyNotVoting(id)
               : "";
  }

  const std::vector<client::NodeReport> members_;
  std::vector<client::NodeReport> nodes_;  // includes non-members
  const Summary summary_;
  const api::StatusReport* const leader_;  // Null unless a majority confirms it.
};

WaitOutcome PollConditions(client::Client* client, const WaitConditions& conditions, Micros timeout,
                           const std::function<Status()>& on_poll) {
  const client::Environment& environment = client->environment();
  const Micros deadline = environment.now() + timeout;
  std::optional<api::ReplicaStatus> first;  // the current leader's status when first seen
  client::BlockerTimer timer;
  for (;;) {
    // Allow at least a second for the replies, or a running node would count as down.
    client->SetTimeout(std::max(deadline - std::min(deadline, environment.now()), kSecond));
    const WaitRound round(client::PollAllNodes(*client));
    WaitOutcome outcome;
    if (round.leader() != nullptr) {
      outcome.leader = round.leader()->replica;
      first = first && first->ballot == outcome.leader->ballot ? first : outcome.leader;
    }
    const Status refusal = round.FirstRefusal();
    outcome.status = on_poll ? on_poll() : Status::Ok();
    if (outcome.status.ok() && !round.HasAnyReport()) {
      outcome.status = refusal;
    }
    const std::string unmet = round.DescribeUnmet(conditions, first ? first->tip : 0);
    if (!outcome.status.ok() || unmet.empty()) {
      return outcome;
    }
    if (const Status obstacle = round.CheckObstacles(conditions, first ? first->tip : 0);
        timer.HasPersisted(obstacle.message(), environment.now())) {
      outcome.status = obstacle;
      return outcome;
    }
    if (environment.now() >= deadline) {
      outcome.status = refusal.ok()
                           ? Status(outcome.leader ? Code::kConditionFailed : Code::kUnavailable,
                                    "timed out after " + text::SecondsText(timeout) + ": " + unmet)
                           : refusal;
      return outcome;
    }
    environment.sleep(client::PollInterval(environment.now() + timeout - deadline));
  }
}

}  // namespace

WaitOutcome WaitForConditions(client::Client* client, const WaitConditions& conditions,
                              Micros timeout, const std::function<Status()>& on_poll) {
  const Micros before = client->timeout();
  WaitOutcome outcome = PollConditions(client, conditions, timeout, on_poll);
  client->SetTimeout(before);
  return outcome;
}

}  // namespace cairn::health
