#include "node/observe/member_logger.h"

#include <fmt/format.h>

#include "base/common/printable.h"
#include "base/system/log_context.h"

namespace cairn::node {

void MemberLogger::Poll(const Members& members) {
  if (members.changed_slot == last_members_.changed_slot) {
    return;
  }
  const Members before = std::exchange(last_members_, members);
  if (before.changed_slot == 0) {
    return;
  }
  for (const FormerMember& former : members.former) {
    if (former.removed && former.end_slot > before.changed_slot) {
      const system::ScopedLogPeers log_peer{former.member.id};
      limiter_.Warn(
          fmt::format("node {} is removed at slot {}", former.member.id, former.end_slot));
    }
  }
  for (const Member& member : members.entries) {
    LogMemberChange(member, before.Find(member.id));
  }
  if (!members.change_pending &&
      (before.change_pending || members.voters_changed_slot > before.changed_slot)) {
    for (const NodeId node : std::exchange(new_voters_, {})) {
      if (members.HasVoter(node)) {
        const system::ScopedLogPeers log_peer{node};
        limiter_.Warn(fmt::format("node {} votes", node));
      }
    }
    const std::size_t voters = members.CountVoters();
    limiter_.Warn(fmt::format("the change of voters at slot {} is done: the cluster has {} {}",
                              members.voters_changed_slot, voters,
                              voters == 1 ? "voter" : "voters"));
  }
}

void MemberLogger::LogMemberChange(const Member& member, const Member* before) {
  const MemberAddress& address = member.address;
  const std::string at =
      fmt::format("{} (client_port {}, peer_port {})", Printable(address.host, kMaxHostBytes),
                  address.client_port, address.peer_port);
  const bool is_new = before == nullptr || before->added_slot != member.added_slot;
  const system::ScopedLogPeers log_peer{member.id};
  if (is_new) {
    limiter_.Warn(fmt::format("node {} is added at slot {}{}, at {}", member.id, member.added_slot,
                              member.role == MemberRole::kLearner ? " as a learner" : "", at));
  } else if (before->address != address) {
    limiter_.Warn(fmt::format("node {} is updated: it is at {}{}", member.id, at,
                              before->address.key == address.key ? "" : ", and has another key"));
  }
  if (member.is_voter() && (is_new || !before->is_voter())) {
    new_voters_.push_back(member.id);
  }
}

}  // namespace cairn::node
