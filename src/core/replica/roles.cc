// Decides when the replica starts an election, and when it stops leading.

#include <algorithm>

#include "core/replica/replica.h"

namespace cairn::replica {
namespace {

/// How many times a failed election doubles the time for the next one.
constexpr unsigned kMostDoublings = 3;

}  // namespace

bool Replica::IsVoter() const {
  return !core_.MustNotForm() && !Doubted() &&
         core_.acceptor.IsVoter(core_.options.self, core_.options.incarnation);
}

bool Replica::IsSatisfied() const {
  if (core_.leader) {
    return core_.HasQuorum(core_.members(), [this](NodeId node) {
      return node == core_.options.self ||
             core_.election.Last(node)->promised <= core_.leader->ballot();
    });
  }
  return !candidate_ && (core_.LeaderHint() != 0 || core_.now < hopeful_until_);
}

void Replica::KeepLeading() {
  if (!IsVoter() || core_.MissedForming()) {
    // R7: it led as a newcomer, and now knows that a chain exists. Or R12: its removal is decided.
    StopLeading();
    return;
  }
  if (!IsSatisfied()) {
    // R8: a leader that lost its majority steps down, and its heartbeats say so.
    if (unsupported_since_ == 0) {
      unsupported_since_ = core_.now;
    } else if (core_.now - unsupported_since_ >
               core_.QuorumRttAtLeast(core_.options.timing.deference)) {
      StopLeading();
    }
    return;
  }
  unsupported_since_ = 0;
  if ((!disks_.MayLead() && disks_.MajorityHasReserve()) || backpressure().IsHung()) {
    StopLeading();  // the others can go on without this disk
    return;
  }
  // A leader that is behind a peer fetches its blocks, but only a follower can install its base.
  if (stuck_links_.MustStepDown() || core_.MaxPeerBase() > core_.log().tip()) {
    StopLeading();
    return;
  }
  if (handover_.active()) {
    return;  // the successor's greater ballot is no reason to stand, and no block is sealed
  }
  if (core_.now >= next_stand_ &&
      core_.election.SomeoneIsStuckAbove(core_.leader->ballot(), greatest_round_, core_.now)) {
    BeginElection();
    return;
  }
  if (disks_.HasFreeSpace()) {
    ProposeForming();
  }
  if (disks_.HasFreeSpace() || disks_.MayUseReserve()) {
    ProposeFloor();
    ProposeReadmission();
    ProposeSigners();
  }
  ProposePruning();
}

void Replica::ConsiderElection() {
  // A node whose disk is full leads only if too few nodes have room for writes, and then for reads.
  const paxos::Log& log = core_.log();
  const bool able = disks_.MayLead() || (disks_.IsExhausted() && !disks_.MajorityHasReserve() &&
                                         !core_.election.LongerNeighbour(core_.acceptor.accepted(),
                                                                         log.tip(), core_.now));
  const bool may_stand = IsVoter() && !handover_.leaving() && able && !core_.MissedForming() &&
                         !IsSatisfied() && !core_.election.NeighbourContent(core_.now) &&
                         stuck_links_.ReachesQuorum() && !stuck_links_.MustStepDown() &&
                         core_.MaxPeerBase() <= log.decided();
  if (core_.LeaderHint() != 0 && tries_ > 0) {
    tries_ = 0;
    next_stand_ = 0;
  }
  if (!may_stand || backpressure().IsHung()) {
    unled_since_ = 0;
    return;
  }
  if (unled_since_ == 0) {
    unled_since_ = core_.now;
    const bool defer =
        core_.election.BetterNeighbour(core_.acceptor.accepted(), log.tip(), core_.now);
    const Micros lead = core_.QuorumRttAtLeast(core_.options.timing.deference);
    next_stand_ = std::max(next_stand_, core_.now + (defer ? lead + core_.Random(lead) : 0));
  }
  // A wait that was set during long round trips must not outlast them by minutes.
  next_stand_ = std::min(next_stand_, core_.now + 2 * (core_.ElectionTimeout() << kMostDoublings));
  if (core_.now >= next_stand_) {
    BeginElection();
  }
}

void Replica::Campaign() {
  if (IsVoter()) {
    BeginElection();
  }
}

void Replica::BeginElection() {
  const std::uint64_t round = std::max(greatest_round_, core_.acceptor.promised().round) + 1;
  if (round > kMaxRound) {
    return;  // every node would refuse it
  }
  if (core_.leader) {
    StopLeading();
  }
  const Ballot ballot{round, core_.options.self, core_.options.incarnation};
  greatest_round_ = round;
  core_.acceptor.StartBallot(ballot);
  candidate_.emplace(ballot);
  // Each failed election leaves more time for the next one, whichever node begins it: the messages
  // of an abandoned election delay those of the next.
  const Micros time = core_.ElectionTimeout() << std::min(tries_, kMostDoublings);
  ++tries_;
  next_stand_ = core_.now + time + core_.Random(time);
  prepare_pause_ = core_.QuorumRttAtLeast(core_.options.timing.heartbeat);
  SendPrepares();
}

void Replica::SendPrepares() {
  // These are sent after the sync: this node's own promise must be durable before it asks others,
  // so that no ballot is ever used twice.
  const paxos::Log& log = core_.log();
  next_prepare_ = core_.now + prepare_pause_;
  prepare_pause_ *= 2;
  for (const NodeId node : core_.election.peers()) {
    if (!candidate_->HasPromised(node)) {
      core_.Send(node, paxos::Prepare{candidate_->ballot(), log.decided(),
                                      core_.acceptor.accepted(), log.tip(), log.tip_hash()});
    }
  }
}

void Replica::StopLeading() {
  core_.leader.reset();
  resends_ = {};
  handover_.OnStopLeading();
  unsupported_since_ = 0;
  unled_since_ = 0;
  requests_.OnStopLeading();
}

void Replica::StepDown() {
  if (core_.leader) {
    StopLeading();
  }
  candidate_.reset();
}

}  // namespace cairn::replica
