#include "core/paxos/candidate.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "core/paxos/quorum.h"

namespace cairn::paxos {
namespace {

bool WellFormed(const Promise& promise) {
  if (promise.accepted >= promise.ballot || promise.decided > promise.tip) {
    return false;
  }
  for (std::size_t i = 0; i + 1 < promise.blocks.size(); ++i) {
    if (promise.blocks[i + 1]->slot() != promise.blocks[i]->slot() + 1 ||
        promise.blocks[i + 1]->header.parent != promise.blocks[i]->hash) {
      return false;
    }
  }
  return promise.blocks.empty() || promise.blocks.back()->slot() == promise.tip;
}

/// Adds the undecided blocks that both logs have, and that the promise left out, before its own.
void Complete(Promise* promise, const Log& own) {
  const bool empty = promise->blocks.empty();
  const Slot last = empty ? promise->tip : promise->blocks.front()->slot() - 1;
  const Hash& hash = empty ? promise->tip_hash : promise->blocks.front()->header.parent;
  if (last > own.decided() && own.Has(last, hash)) {
    constexpr std::size_t kAll = std::numeric_limits<std::size_t>::max();
    std::vector<BlockPtr> blocks = own.Part(own.decided() + 1, last, kAll, kAll);
    blocks.insert(blocks.end(), promise->blocks.begin(), promise->blocks.end());
    promise->blocks = std::move(blocks);
  }
}

/// Whether the promise shows all of its log above the slot that `own` knows as decided.
bool ReachesDown(const Promise& promise, const Log& own) {
  return promise.blocks.empty() ? promise.tip <= own.decided()
                                : promise.blocks.front()->slot() <= own.decided() + 1;
}

/// Whether the promise shows that its log lacks the last block that `own` knows as decided.
bool LacksDecided(const Promise& promise, const Log& own) {
  const Slot decided = own.decided();
  if (promise.tip < decided) {
    return true;
  }
  if (!ReachesDown(promise, own)) {
    return false;
  }
  if (promise.blocks.empty()) {
    return !promise.tip_hash.IsZero() && !own.Has(decided, promise.tip_hash);
  }
  const Slot first = promise.blocks.front()->slot();
  return !own.Has(decided, first == decided + 1 ? promise.blocks.front()->header.parent
                                                : promise.blocks[decided - first]->hash);
}

}  // namespace

void Candidate::OnPromise(NodeId from, Incarnation incarnation, Promise promise, const Log& own) {
  if (promise.ballot == ballot_ && WellFormed(promise)) {
    Complete(&promise, own);
    promises_[from] = std::move(promise);
    incarnations_[from] = incarnation;
  }
}

std::span<const BlockPtr> Candidate::DecidedBy(NodeId node) const {
  const Promise& promise = promises_.at(node);
  const auto is_decided = [&](const BlockPtr& block) { return block->slot() <= promise.decided; };
  return {promise.blocks.begin(), std::ranges::partition_point(promise.blocks, is_decided)};
}

Candidate::Decision Candidate::WhatToLearn(const Log& own) const {
  Decision decision;
  Slot most = own.decided();
  for (const auto& [node, promise] : promises_) {
    if (promise.decided > own.decided() && ReachesDown(promise, own)) {
      return {Decision::Kind::kLearn, node};
    }
    if (promise.decided > most) {
      most = promise.decided;
      decision = {Decision::Kind::kFetch, node};
    }
  }
  return decision;
}

NodeId Candidate::Best(const Acceptor& own) const {
  // The candidate's log may have changed since its own promise, by what it has learned.
  NodeId best = ballot_.node;
  std::pair<Ballot, Slot> greatest(own.accepted(), own.log().tip());
  for (const auto& [node, promise] : promises_) {
    const std::pair<Ballot, Slot> its(promise.accepted, promise.tip);
    if (node != ballot_.node && its > greatest && !LacksDecided(promise, own.log())) {
      best = node;
      greatest = its;
    }
  }
  return best;
}

bool Candidate::HasQuorums(const Log& own, std::span<const BlockPtr> blocks) const {
  const auto has_promised = [this](const Member& voter) {
    const auto life = incarnations_.find(voter.id);
    return life != incarnations_.end() && voter.VotesAs(life->second);
  };
  Members members = own.members();
  bool enough = HasQuorum(members, has_promised);
  for (const BlockPtr& block : blocks) {
    if (block->slot() > own.decided() && ChangesMembers(*block)) {
      members = MembersAfter(std::move(members), *block);
      enough = enough && HasQuorum(members, has_promised);
    }
  }
  return enough;
}

Candidate::Decision Candidate::Decide(const Acceptor& own) const {
  using Kind = Decision::Kind;
  const Log& log = own.log();
  if (!promises_.contains(ballot_.node)) {
    return {Kind::kWait, 0};
  }
  if (const Decision first = WhatToLearn(log); first.kind != Kind::kWait) {
    return first;
  }
  const NodeId node = Best(own);
  const Promise& best = promises_.at(node);
  if (node != ballot_.node && !ReachesDown(best, log)) {
    return {Kind::kFetch, node};
  }
  const bool enough =
      HasQuorums(log, node == ballot_.node ? log.From(log.decided() + 1) : best.blocks);
  return enough ? Decision{Kind::kAdopt, node} : Decision{Kind::kWait, 0};
}

}  // namespace cairn::paxos
