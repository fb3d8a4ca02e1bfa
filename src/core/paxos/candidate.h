#pragma once
// The candidate: phase 1 of one ballot. It collects promises, and says what to learn first, which log
// to adopt, and when it has a quorum of each table of members in that log (R2, R3, R7, R12).

#include <map>
#include <span>

#include "base/common/members.h"
#include "core/paxos/acceptor.h"
#include "core/paxos/message.h"

namespace cairn::paxos {

class Candidate {
 public:
  explicit Candidate(Ballot ballot) : ballot_(ballot) {}

  [[nodiscard]] const Ballot& ballot() const { return ballot_; }
  [[nodiscard]] bool HasPromised(NodeId node) const { return promises_.contains(node); }
  [[nodiscard]] const std::map<NodeId, Promise>& promises() const { return promises_; }

  /// Takes a promise for this ballot; others, and malformed ones, are ignored. `own` is this
  /// candidate's log: the promise may leave out blocks that both logs have.
  void OnPromise(NodeId from, Incarnation incarnation, Promise promise, const Log& own);

  /// What to do now.
  struct Decision {
    enum class Kind {
      kWait,  ///< No quorum yet.
      kLearn,  ///< The promise of `node` shows decided blocks: learn DecidedBy(node), then ask again.
      kFetch,  ///< `node` has decided blocks that its promise does not show: fetch them, then ask again.
      kAdopt,  ///< Adopt the promise of `node` (which may be this node).
    };
    Kind kind = Kind::kWait;
    NodeId node = 0;
  };
  /// `own` is this candidate's acceptor, whose own promise was given to OnPromise.
  [[nodiscard]] Decision Decide(const Acceptor& own) const;
  /// The blocks in the node's promise that it knows as decided. Requires: it has promised.
  [[nodiscard]] std::span<const BlockPtr> DecidedBy(NodeId node) const;

 private:
  /// kWait if no promise knows more as decided than the log.
  [[nodiscard]] Decision WhatToLearn(const Log& own) const;
  /// The node with the greatest (accepted, tip), among those whose logs may hold the decided block.
  [[nodiscard]] NodeId Best(const Acceptor& own) const;
  /// Whether a quorum has promised, of the decided table and of each one in the blocks above it.
  [[nodiscard]] bool HasQuorums(const Log& own, std::span<const BlockPtr> blocks) const;

  Ballot ballot_;
  std::map<NodeId, Promise> promises_;
  std::map<NodeId, Incarnation> incarnations_;  // of the nodes that promised
};

}  // namespace cairn::paxos
