#include "client/catch_up_blocker.h"

#include <algorithm>

#include "base/common/limits.h"
#include "config/members_file.h"

namespace cairn::client {
namespace {

constexpr Micros kMinBlockerDuration = 3 * kSecond;

std::string FindVoteBlocker(const std::vector<NodeReport>& reports) {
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

std::string FindRejoinBlocker(const std::vector<NodeReport>& reports,
                              const MembershipView& membership, NodeId node) {
  const api::StatusReport* const report = FindReport(reports, node);
  const MemberState* const state = membership.Find(node);
  if (report == nullptr || report->replica.role != api::NodeRole::kForming || state == nullptr ||
      state->connected ||
      config::InitialMemberIds(report->members.table) ==
          config::InitialMemberIds(membership.table) ||
      !config::HasMembershipChanged(membership.table)) {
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

std::string FindCatchUpBlocker(const std::vector<NodeReport>& reports, NodeId node,
                               bool needs_vote) {
  const MembershipView membership = BuildMembershipView(reports);
  const api::StatusReport* const report = FindReport(reports, node);
  const api::StatusReport* const leader = FindReport(reports, membership.leader);
  if (report == nullptr || leader == nullptr) {
    return "";
  }
  const std::string name = "node " + std::to_string(node);
  // A new node that replays the chain may encounter the removal of an earlier node with its id.
  const MemberState* const state = membership.Find(node);
  if (report->replica.removed != 0 && (state == nullptr || !state->connected)) {
    return name + " runs on the directory from before its removal at slot " +
           std::to_string(report->replica.removed) + ": as a member, it needs an empty one";
  }
  if (report->replica.speaks < leader->replica.version) {
    return "the release of " + name + " does not support cluster version " +
           std::to_string(leader->replica.version) + ": start it with a newer release";
  }
  const auto is_refused = [node](const api::LinkStatus& link) {
    return link.peer == node && link.state == api::LinkState::kOtherEra;
  };
  if (report->replica.tip > 0 && report->era != leader->era &&
      std::ranges::any_of(leader->links, is_refused)) {
    return name + " has its data from before a restore: start it with an empty data directory";
  }
  if (report->replica.full) {
    // The node may still store blocks in its reserve. Naming the slot restarts a BlockerTimer then.
    return DescribeFullDisk(*report) + ", and stays at slot " +
           std::to_string(report->replica.applied);
  }
  if (needs_vote && state != nullptr && state->connected &&
      state->member.role == MemberRole::kJoining) {
    return FindVoteBlocker(reports);
  }
  return FindRejoinBlocker(reports, membership, node);
}

bool BlockerTimer::HasPersisted(const std::string& blocker, Micros now) {
  if (blocker != blocker_) {
    blocker_ = blocker;
    since_ = now;
  }
  return !blocker.empty() && now - since_ >= kMinBlockerDuration;
}

}  // namespace cairn::client
