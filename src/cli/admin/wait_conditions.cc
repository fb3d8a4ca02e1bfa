#include "cli/admin/wait_conditions.h"

#include <algorithm>
#include <utility>

#include "base/text/text.h"
#include "cli/render/summary.h"
#include "client/link/wait_times.h"
#include "client/obstacle.h"
#include "client/roll.h"

namespace cairn::cli {
namespace {

std::string NodeWords(NodeId node, const std::string& words) {
  return "node " + std::to_string(node) + " " + words;
}

bool HasItsVote(const Members& table, const api::StatusReport& node) {
  const api::NodeRole role = node.replica.role;
  const Member* const member = table.Find(node.replica.node);
  // A node reports no table until it has applied the block that names the members.
  return (role == api::NodeRole::kLeader || role == api::NodeRole::kFollower ||
          role == api::NodeRole::kCandidate) &&
         (table.all.empty() || (member != nullptr && member->VotesAs(node.incarnation)));
}

/// Returns the leader that a majority follows, or null. The leader's own report is not enough,
/// because it notices the loss of its majority late.
const api::StatusReport* FollowedLeader(const std::vector<client::NodeReport>& members) {
  for (const client::NodeReport& candidate : members) {
    const std::optional<api::StatusReport>& own = candidate.report;
    if (!own || own->replica.role != api::NodeRole::kLeader || !own->replica.quorum) {
      continue;
    }
    const Members& table = own->members.table;
    const auto follows = [&](const client::NodeReport& node) {
      return node.report && node.report->replica.leader == candidate.node &&
             node.report->era == own->era && HasItsVote(table, *node.report);
    };
    const std::size_t voters = table.all.empty() ? members.size() : table.CountVoters();
    if (static_cast<std::size_t>(std::ranges::count_if(members, follows)) >= QuorumOf(voters)) {
      return &*own;
    }
  }
  return nullptr;
}

/// One round of status reports. The WhyNot functions return "" if their condition holds.
class WaitRound {
 public:
  explicit WaitRound(client::Survey survey)
      : members_(std::move(survey.members)),
        all_(std::move(survey.others)),
        leader_(FollowedLeader(members_)) {
    all_.insert(all_.begin(), members_.begin(), members_.end());
  }
  WaitRound(const WaitRound&) = delete;
  WaitRound& operator=(const WaitRound&) = delete;

  [[nodiscard]] const api::StatusReport* leader() const { return leader_; }
  [[nodiscard]] bool IsAnswered() const {
    return std::ranges::any_of(all_, [](const auto& node) { return node.report.has_value(); });
  }
  [[nodiscard]] Status Refusal() const {
    const auto found =
        std::ranges::find_if(all_, [](const auto& node) { return node.refused != Code::kOk; });
    return found == all_.end() ? Status::Ok() : Status(found->refused, found->reason);
  }

  /// Returns the unmet conditions, or "". A node has caught up once it has applied `target_slot`.
  [[nodiscard]] std::string Lack(const WaitConditions& wanted, Slot goal) const {
    std::vector<std::string> lacks;
    lacks.reserve(wanted.up.size());
    for (const NodeId node : wanted.up) {
      lacks.push_back(client::ReportOf(all_, node) != nullptr ? "" : LackOfReport(node));
    }
    for (const NodeId node : wanted.down) {
      lacks.push_back(LackOfDown(node));
    }
    for (const client::NodeReport& node : all_) {
      if (wanted.no_leader && node.report && node.report->replica.role == api::NodeRole::kLeader) {
        lacks.push_back(NodeWords(node.node, "still leads"));
      }
    }
    if (wanted.NeedLeader() && leader_ == nullptr) {
      const Summary summary = Summarize(members_);
      lacks.push_back(summary.quorum ? "no majority follows one leader" : summary.words);
    } else if (leader_ != nullptr) {
      AddLacksUnderLeader(wanted, goal, &lacks);
    }
    std::string words;
    for (const std::string& lack : lacks) {
      if (!lack.empty() && words.find(lack) == std::string::npos) {
        words += (words.empty() ? "" : "; ") + lack;
      }
    }
    return words;
  }

  /// Returns an error if a node reports something that keeps a condition from ever holding.
  [[nodiscard]] Status Obstacle(const WaitConditions& wanted, Slot goal) const {
    if (leader_ == nullptr) {
      return wanted.NeedLeader() ? LackOfSpace() : Status::Ok();
    }
    for (const client::NodeReport& report : all_) {
      const NodeId id = report.node;
      const auto names = [id](const std::vector<NodeId>& ids) {
        return std::ranges::count(ids, id) > 0;
      };
      const bool needs_vote = names(wanted.readmitted);
      const bool needs_tip =
          wanted.same_tip && !names(wanted.down) && client::ReportOf(members_, id) != nullptr;
      const bool is_awaited =
          report.report &&
          (((needs_vote || names(wanted.caught_up)) && !LackOfBlocks(id, goal).empty()) ||
           (needs_vote && !LackOfVote(id).empty()) || (needs_tip && !LackOfTip(id).empty()));
      if (const std::string why = is_awaited ? client::FindObstacle(all_, id, needs_vote) : "";
          !why.empty()) {
        return {Code::kConditionFailed, why};
      }
    }
    return Status::Ok();
  }

 private:
  /// Returns kFull if full disks leave too few voters for an election. Bootstrap needs all voters.
  [[nodiscard]] Status LackOfSpace() const {
    const client::Roll roll = client::TakeRoll(members_);
    const std::size_t voters = roll.table.CountVoters();
    std::size_t full = 0;
    std::string why;
    for (const client::NodeReport& node : members_) {
      if (node.report && node.report->replica.full && roll.table.HasVoter(node.node)) {
        why += full++ == 0 ? "" : "; ";
        why += client::DescribeFullDisk(*node.report);
      }
    }
    const std::size_t needed = roll.decided == 0 ? voters : QuorumOf(voters);
    return full > 0 && voters - full < needed ? Status::Full(why) : Status::Ok();
  }

  void AddLacksUnderLeader(const WaitConditions& wanted, Slot goal,
                           std::vector<std::string>* lacks) const {
    if (leader_->replica.node == wanted.old_leader) {
      lacks->push_back(NodeWords(wanted.old_leader, "still leads"));
    }
    if (wanted.signs && leader_->cluster_key.empty()) {
      lacks->emplace_back("the cluster has no key yet");
    }
    for (const NodeId node : wanted.caught_up) {
      lacks->push_back(LackOfBlocks(node, goal));
    }
    for (const NodeId node : wanted.readmitted) {
      const std::string blocks = LackOfBlocks(node, goal);
      lacks->push_back(blocks.empty() ? LackOfVote(node) : blocks);
    }
    for (const client::NodeReport& node : members_) {
      if (wanted.same_tip && std::ranges::count(wanted.down, node.node) == 0) {
        lacks->push_back(LackOfTip(node.node));
      }
    }
  }

  [[nodiscard]] std::string LackOfDown(NodeId id) const {
    for (const client::NodeReport& node : all_) {
      if (node.node == id && (node.report || node.refused != Code::kOk)) {
        return NodeWords(id, "still answers");
      }
    }
    for (const client::NodeReport& node : all_) {
      const auto hears = [id](const api::LinkStatus& link) {
        return link.peer == id && link.state == api::LinkState::kUp;
      };
      // A paused node does not notice that a link has gone down.
      if (node.report && node.report->replica.role != api::NodeRole::kPaused &&
          std::ranges::any_of(node.report->links, hears)) {
        return NodeWords(node.node, "still hears node " + std::to_string(id));
      }
    }
    return "";
  }

  [[nodiscard]] std::string LackOfReport(NodeId id) const {
    const auto node = std::ranges::find(all_, id, &client::NodeReport::node);
    return NodeWords(
        id, node != all_.end() && node->is_starting ? "is still starting" : "does not answer");
  }

  /// Requires a leader, as do WhyNotVoting and WhyNotAtTip.
  [[nodiscard]] std::string LackOfBlocks(NodeId id, Slot goal) const {
    const api::StatusReport* const node = client::ReportOf(all_, id);
    if (node == nullptr) {
      return LackOfReport(id);
    }
    const api::ReplicaStatus& status = node->replica;
    if (status.applied < goal) {
      return NodeWords(
          id, "has applied slot " + std::to_string(status.applied) + " of " + std::to_string(goal));
    }
    if (node->era != leader_->era) {
      return NodeWords(id, "has its data from before a restore");
    }
    const bool repairs = status.lost > 0 || status.lost_parts > 0 || status.installs != 0;
    return repairs ? NodeWords(id, "still repairs its disk") : "";
  }

  /// Requires: the node has answered.
  [[nodiscard]] std::string LackOfVote(NodeId id) const {
    const api::StatusReport& node = *client::ReportOf(all_, id);
    if (!HasItsVote(leader_->members.table, node)) {
      return NodeWords(id, "does not vote");
    }
    return node.replica.leader == leader_->replica.node
               ? ""
               : NodeWords(id, "does not follow the leader");
  }

  [[nodiscard]] std::string LackOfTip(NodeId id) const {
    if (std::string blocks = LackOfBlocks(id, leader_->replica.tip); !blocks.empty()) {
      return blocks;
    }
    const api::ReplicaStatus& status = client::ReportOf(all_, id)->replica;
    if (status.tip_hash != leader_->replica.tip_hash) {
      return NodeWords(id,
                       "has another tip than the leader, at slot " + std::to_string(status.tip));
    }
    // A voter that acts as a learner still waits for the block that restores its vote.
    return status.role == api::NodeRole::kLearner && leader_->members.table.HasVoter(id)
               ? LackOfVote(id)
               : "";
  }

  const std::vector<client::NodeReport> members_;
  std::vector<client::NodeReport> all_;  // includes non-members
  const api::StatusReport* const leader_;
};

WaitOutcome AskInRounds(client::Client* client, const WaitConditions& conditions, Micros timeout,
                        const std::function<Status()>& goes_on) {
  const client::Environment& environment = client->environment();
  const Micros deadline = environment.now() + timeout;
  std::optional<api::ReplicaStatus> first;  // the current leader's status when first seen
  client::ObstacleTimer timer;
  for (;;) {
    // Allow at least a second for the replies, or a running node would count as down.
    client->SetTimeout(std::max(deadline - std::min(deadline, environment.now()), kSecond));
    const WaitRound round(client::SurveyNodes(*client));
    WaitOutcome outcome;
    if (round.leader() != nullptr) {
      outcome.leader = round.leader()->replica;
      first = first && first->ballot == outcome.leader->ballot ? first : outcome.leader;
    }
    const Status refusal = round.Refusal();
    outcome.status = goes_on ? goes_on() : Status::Ok();
    if (outcome.status.ok() && !round.IsAnswered()) {
      outcome.status = refusal;
    }
    const std::string lack = round.Lack(conditions, first ? first->tip : 0);
    if (!outcome.status.ok() || lack.empty()) {
      return outcome;
    }
    if (const Status obstacle = round.Obstacle(conditions, first ? first->tip : 0);
        timer.HasLasted(obstacle.message(), environment.now())) {
      outcome.status = obstacle;
      return outcome;
    }
    if (environment.now() >= deadline) {
      outcome.status = refusal.ok()
                           ? Status(outcome.leader ? Code::kConditionFailed : Code::kUnavailable,
                                    "timed out after " + text::SecondsText(timeout) + ": " + lack)
                           : refusal;
      return outcome;
    }
    environment.sleep(client::PollPause(environment.now() + timeout - deadline));
  }
}

}  // namespace

WaitOutcome Await(client::Client* client, const WaitConditions& conditions, Micros timeout,
                  const std::function<Status()>& goes_on) {
  const Micros before = client->timeout();
  WaitOutcome outcome = AskInRounds(client, conditions, timeout, goes_on);
  client->SetTimeout(before);
  return outcome;
}

}  // namespace cairn::cli
