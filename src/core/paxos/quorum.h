#pragma once
// Counts all quorums (R12), by node and incarnation, among the voters of a member table. A node
// that the table does not list as a voter never counts.

#include <cstddef>

#include "base/common/ballot.h"
#include "base/common/members.h"
#include "core/paxos/log.h"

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

[[nodiscard]] inline bool IsQuorumWithLeader(const Members& members, const Ballot& ballot,
                                             NodeId node, Incarnation incarnation) {
  return HasQuorum(members, [&](const Member& voter) {
    return (voter.id == node && voter.incarnation == incarnation) ||
           (voter.id == ballot.node && voter.incarnation == ballot.incarnation);
  });
}

/// R5: whether the votes of this node and of the ballot's leader decide the log's undecided blocks.
[[nodiscard]] inline bool DecidesWithLeader(const Log& log, const Ballot& ballot, NodeId node,
                                            Incarnation incarnation) {
  return log.decided() > 0 && !log.HasUndecidedChange() &&
         IsQuorumWithLeader(log.members(), ballot, node, incarnation);
}

}  // namespace cairn::paxos
