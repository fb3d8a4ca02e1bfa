#pragma once
// The one place where quorums are counted (R12): by node and incarnation, among the voters of a table.
// Whom the table does not know as a voter counts nowhere.

#include <cstddef>

#include "base/common/members.h"

namespace cairn::paxos {

/// The voters for which `counts(const Member&)` is true. It must check the life (Member::VotesAs).
template <typename Counts>
[[nodiscard]] std::size_t CountVoters(const Members& members, const Counts& counts) {
  std::size_t count = 0;
  for (const Member& member : members.all) {
    count += member.votes() && counts(member) ? 1U : 0U;
  }
  return count;
}

/// How many voters make a quorum.
[[nodiscard]] inline std::size_t QuorumSize(const Members& members) {
  return QuorumOf(members.CountVoters());
}

template <typename Counts>
[[nodiscard]] bool HasQuorum(const Members& members, const Counts& counts) {
  return CountVoters(members, counts) >= QuorumSize(members);
}

}  // namespace cairn::paxos
