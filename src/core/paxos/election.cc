#include "core/paxos/election.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "base/common/check.h"
#include "core/paxos/quorum.h"

namespace cairn::paxos {
namespace {

/// A peer's sync may take this many times as long as this node's own.
constexpr Micros kSlowerDisk = 3;

}  // namespace

Election::Election(NodeId self, std::vector<NodeId> peers, Timing timing, Micros began)
    : self_(self), timing_(timing), began_(began) {
  std::vector<NodeId> all = peers;
  all.push_back(self);
  SetPeers(std::move(peers), InitialMembers(all));
}

void Election::SetPeers(std::vector<NodeId> peers, Members members) {
  peers_ = std::move(peers);
  members_ = std::move(members);
  CAIRN_CHECK(
      std::ranges::all_of(
          peers_, [&](NodeId node) { return node != 0 && node != self_ && node <= kMaxNodes; }),
      "peers are the other nodes of a cluster");
  for (const NodeId node : known_.ids()) {
    if (std::ranges::find(peers_, node) == peers_.end()) {
      known_.Erase(node);
    }
  }
}

void Election::OnHeartbeat(NodeId from, Incarnation incarnation, const Heartbeat& heartbeat,
                           Micros now) {
  Peer& peer = known_.contains(from) ? known_.at(from) : known_.Put(from, Peer(timing_));
  if (peer.incarnation != incarnation) {
    peer.silence.OnRestart();
    peer.incarnation = incarnation;
  }
  peer.silence.OnMessage(now);
  const bool again =
      heartbeat.sent != 0 && heartbeat.sent == peer.last.sent;  // node/heartbeat_during_sync.h
  peer.last = heartbeat;
  peer.repeats_for = again ? now - peer.beat_at : 0;
  if (again) {
    return;
  }
  peer.beat_at = now;
  if (heartbeat.sent != 0) {
    peer.silence.OnHeartbeat(heartbeat.sent, now);
  }
  // An echo from another life of this process, or from before an outage, means nothing.
  const Micros earliest = std::max(began_, peer.silence.outage_end());
  if (heartbeat.echo != 0 && heartbeat.echo >= earliest && heartbeat.echo <= now &&
      heartbeat.held <= now - heartbeat.echo) {
    peer.round_trip.Record(std::min(now - heartbeat.echo - heartbeat.held, timing_.patience));
  }
}

void Election::OnWord(NodeId from, Incarnation incarnation, std::uint64_t life, Micros now) {
  if (!known_.contains(from) || known_.at(from).incarnation != incarnation) {
    return;  // its next heartbeat will say who it is
  }
  Peer& peer = known_.at(from);
  if (peer.life != life) {
    peer.silence.OnRestart();
    // The last heartbeat describes a process that has ended. The new one may send no heartbeat for long:
    // before its replay it fetches blocks, but neither leads nor votes.
    if (std::exchange(peer.life, life) != 0) {
      peer.last.heard = 0;
    }
  }
  peer.silence.OnMessage(now);
}

void Election::Echo(NodeId to, Micros now, Micros* echo, Micros* held) const {
  const Peer* const peer = known_.Find(to);
  *echo = peer == nullptr ? 0 : peer->last.sent;
  *held = peer == nullptr ? 0 : now - peer->beat_at;
}

Micros Election::ToAQuorum(Micros now) const {
  std::vector<Micros> bounds;
  bounds.reserve(peers_.size());
  for (const NodeId node : peers_) {
    if (members_.HasVoter(node) && Heard(node, now)) {
      bounds.push_back(known_.at(node).round_trip.UpperBound());
    }
  }
  if (bounds.empty()) {
    return 0;
  }
  std::ranges::sort(bounds);
  const std::size_t others = QuorumSize(members_) - (members_.HasVoter(self_) ? 1U : 0U);
  return std::min(bounds[std::min(others, bounds.size()) - 1], timing_.patience);
}

Micros Election::ToAndFrom(NodeId node) const {
  const Peer* const peer = known_.Find(node);
  return peer == nullptr ? 0 : peer->round_trip.UpperBound();
}

Micros Election::HeardAt(NodeId node) const {
  const Peer* const peer = known_.Find(node);
  return peer == nullptr ? 0 : peer->silence.last_heard();
}

bool Election::BeatsAfter(NodeId node, Micros time) const {
  const Peer* const peer = known_.Find(node);
  return peer != nullptr && peer->beat_at > time;
}

bool Election::Heard(NodeId node, Micros now) const {
  const Peer* const peer = known_.Find(node);
  return peer != nullptr && !peer->silence.IsTimedOut(now);
}

bool Election::HearsEachOther(NodeId node, Micros now) const {
  return Heard(node, now) && (known_.at(node).last.heard >> self_ & 1U) != 0;
}

bool Election::Stalled(NodeId node) const {
  return known_.at(node).repeats_for > std::max(timing_.stall, kSlowerDisk * own_sync_);
}

bool Election::Linked(NodeId node, Micros now) const {
  if (!HearsEachOther(node, now)) {
    return false;
  }
  const auto works = [&](const Member& voter) {
    return voter.id == self_ || (HearsEachOther(voter.id, now) && !Stalled(voter.id) &&
                                 voter.VotesAs(IncarnationOf(voter.id)));
  };
  return !Stalled(node) || !HasQuorum(members_, works);
}

std::uint32_t Election::HeardMask(Micros now) const {
  std::uint32_t mask = 0;
  for (const NodeId node : peers_) {
    mask |= Heard(node, now) ? 1U << node : 0U;
  }
  return mask;
}

std::size_t Election::LinkedCount(Micros now) const {
  return CountVoters(
      members_, [&](const Member& voter) { return voter.id == self_ || Linked(voter.id, now); });
}

const Heartbeat* Election::Last(NodeId node) const {
  const Peer* const peer = known_.Find(node);
  return peer == nullptr ? nullptr : &peer->last;
}

Incarnation Election::IncarnationOf(NodeId node) const {
  const Peer* const peer = known_.Find(node);
  return peer == nullptr ? 0 : peer->incarnation;
}

NodeId Election::Leader(const Ballot& promised, Micros now) const {
  NodeId leader = 0;
  Ballot best = promised;
  for (const NodeId node : peers_) {
    if (!Linked(node, now)) {
      continue;
    }
    const Heartbeat& last = known_.at(node).last;
    if (last.leading && last.satisfied && last.promised >= best) {
      best = last.promised;
      leader = node;
    }
  }
  return leader;
}

bool Election::SomeoneIsStuckAbove(const Ballot& ballot, std::uint64_t reach, Micros now) const {
  return std::ranges::any_of(peers_, [&](NodeId node) {
    return Linked(node, now) && known_.at(node).last.promised > ballot &&
           known_.at(node).last.promised.round <= reach && !known_.at(node).last.satisfied;
  });
}

bool Election::NeighbourContent(Micros now) const {
  return std::ranges::any_of(
      peers_, [&](NodeId node) { return Linked(node, now) && known_.at(node).last.satisfied; });
}

bool Election::BetterNeighbour(const Ballot& accepted, Slot tip, Micros now) const {
  return std::ranges::any_of(peers_, [&](NodeId node) {
    if (!Linked(node, now) || !members_.HasVoter(node)) {
      return false;
    }
    const Heartbeat& last = known_.at(node).last;
    return std::tie(last.accepted, last.tip, node) > std::tie(accepted, tip, self_);
  });
}

bool Election::LongerNeighbour(const Ballot& accepted, Slot tip, Micros now) const {
  return std::ranges::any_of(peers_, [&](NodeId node) {
    return Linked(node, now) && members_.HasVoter(node) &&
           std::tie(known_.at(node).last.accepted, known_.at(node).last.tip) >
               std::tie(accepted, tip);
  });
}

}  // namespace cairn::paxos
