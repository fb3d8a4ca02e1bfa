#include "node/observe/member_news.h"

#include <fmt/format.h>

#include "base/common/printable.h"
#include "base/system/log_context.h"

namespace cairn::node {

void MemberNews::Look(const Members& members) {
  if (members.changed == known_.changed) {
    return;
  }
  const Members before = std::exchange(known_, members);
  if (before.changed == 0) {
    return;
  }
  for (const FormerMember& former : members.former) {
    if (former.removed && former.until > before.changed) {
      const system::LogPeer about{former.member.id};
      limiter_.Warn(fmt::format("node {} is removed at slot {}", former.member.id, former.until));
    }
  }
  for (const Member& member : members.all) {
    Compare(member, before.Find(member.id));
  }
  if (!members.open && (before.open || members.voters_changed > before.changed)) {
    for (const NodeId node : std::exchange(new_voters_, {})) {
      if (members.HasVoter(node)) {
        const system::LogPeer about{node};
        limiter_.Warn(fmt::format("node {} votes", node));
      }
    }
    const std::size_t voters = members.CountVoters();
    limiter_.Warn(fmt::format("the change of voters at slot {} is done: the cluster has {} {}",
                              members.voters_changed, voters, voters == 1 ? "voter" : "voters"));
  }
}

void MemberNews::Compare(const Member& member, const Member* before) {
  const MemberAddress& address = member.address;
  const std::string at =
      fmt::format("{} (client_port {}, peer_port {})", Printable(address.host, kMaxHostBytes),
                  address.client_port, address.peer_port);
  const bool is_new = before == nullptr || before->admitted != member.admitted;
  const system::LogPeer about{member.id};
  if (is_new) {
    limiter_.Warn(fmt::format("node {} is added at slot {}{}, at {}", member.id, member.admitted,
                              member.role == MemberRole::kLearner ? " as a learner" : "", at));
  } else if (before->address != address) {
    limiter_.Warn(fmt::format("node {} is updated: it is at {}{}", member.id, at,
                              before->address.key == address.key ? "" : ", and has another key"));
  }
  if (member.votes() && (is_new || !before->votes())) {
    new_voters_.push_back(member.id);
  }
}

}  // namespace cairn::node
