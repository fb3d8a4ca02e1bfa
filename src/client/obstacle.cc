#include "client/obstacle.h"

#include <algorithm>

#include "base/common/limits.h"
#include "config/members_file.h"

namespace cairn::client {
namespace {

constexpr Micros kLastingObstacle = 3 * kSecond;

std::string WhyVoteIsWithheld(const std::vector<NodeReport>& reports) {
  std::string notes;
  for (const NodeReport& node : reports) {
    if (node.report && node.report->coded_notes.contains(api::NoteCode::kNoClusterKey)) {
      notes += notes.empty() ? "" : "; ";
      notes += node.report->coded_notes.at(api::NoteCode::kNoClusterKey);
    }
  }
  return notes;
}

}  // namespace

std::string WhyCannotRejoin(const std::vector<NodeReport>& reports, const Roll& roll, NodeId node) {
  const api::StatusReport* const own = ReportOf(reports, node);
  const MemberState* const state = roll.Find(node);
  if (own == nullptr || own->replica.role != api::NodeRole::kForming || state == nullptr ||
      state->connected ||
      config::FoundersOf(own->members.table) == config::FoundersOf(roll.table) ||
      !config::HasChanged(roll.table)) {
    return "";
  }
  return "node " + std::to_string(node) +
         " has no blocks, and tries to form a new cluster, because its cluster file has no `key`. "
         "Stop it, give it the file that `cairn member list --toml` prints, move its data "
         "directory away, and start it again";
}

std::string DescribeFullDisk(const api::StatusReport& node) {
  if (!node.replica.full) {
    return "";
  }
  const std::string name = "node " + std::to_string(node.replica.node);
  const auto fault = node.coded_notes.find(api::NoteCode::kFullDisk);
  return fault != node.coded_notes.end()
             ? name + " " + fault->second
             : "the disk of " + name + " is full: the node needs at least " +
                   std::to_string(kDiskRoomBytes >> 20) + " MiB of free space";
}

std::string FindObstacle(const std::vector<NodeReport>& reports, NodeId node, bool needs_vote) {
  const Roll roll = TakeRoll(reports);
  const api::StatusReport* const own = ReportOf(reports, node);
  const api::StatusReport* const leader = ReportOf(reports, roll.leader);
  if (own == nullptr || leader == nullptr) {
    return "";
  }
  const std::string name = "node " + std::to_string(node);
  // A new node that replays the chain may encounter the removal of an earlier node with its id.
  const MemberState* const state = roll.Find(node);
  if (own->replica.removed != 0 && (state == nullptr || !state->connected)) {
    return name + " runs on the directory from before its removal at slot " +
           std::to_string(own->replica.removed) + ": as a member, it needs an empty one";
  }
  if (own->replica.speaks < leader->replica.version) {
    return "the release of " + name + " does not support cluster version " +
           std::to_string(leader->replica.version) + ": start it with a newer release";
  }
  const auto is_refused = [node](const api::LinkStatus& link) {
    return link.peer == node && link.state == api::LinkState::kOtherEra;
  };
  if (own->replica.tip > 0 && own->era != leader->era &&
      std::ranges::any_of(leader->links, is_refused)) {
    return name + " has its data from before a restore: start it with an empty data directory";
  }
  if (own->replica.full) {
    // The node may still store blocks in its reserve. Naming the slot restarts a BlockerTimer then.
    return DescribeFullDisk(*own) + ", and stays at slot " + std::to_string(own->replica.applied);
  }
  if (needs_vote && state != nullptr && state->connected &&
      state->member.role == MemberRole::kJoining) {
    return WhyVoteIsWithheld(reports);
  }
  return WhyCannotRejoin(reports, roll, node);
}

bool ObstacleTimer::HasLasted(const std::string& obstacle, Micros now) {
  if (obstacle != obstacle_) {
    obstacle_ = obstacle;
    since_ = now;
  }
  return !obstacle.empty() && now - since_ >= kLastingObstacle;
}

}  // namespace cairn::client
