#pragma once
// Counts all quorums (R12), by node and incarnation, among the voters of a member table. A node
// that the table does not list as a voter never counts.

#include <cstddef>

#include "base/common/members.h"

namespace cairn::paxos {

/// Counts the voters that satisfy `counts`, which must check the incarnation (Member::VotesAs).
template <typename Counts>
[[nodiscard]] std::size_t CountVoters(const Members& members, const Counts& counts) {
  std::size_t count = 0;
  for (const Member& member : members.entries) {
    count += member.is_voter() && counts(member) ? 1U : 0U;
  }
  return count;
}

[[nodiscard]] inline std::size_t QuorumSize(const Members& members) {
  return QuorumOf(members.CountVoters());
}

template <typename Counts>
[[nodiscard]] bool HasQuorum(const Members& members, const Counts& counts) {
  return CountVoters(members, counts) >= QuorumSize(members);
}

}  // namespace cairn::paxos
