#include "core/replica/stuck_links.h"

#include <algorithm>
#include <utility>

#include "core/replica/lane.h"

namespace cairn::replica {
namespace {

/// A node asks for this many tests within Timing::stuck.
constexpr Micros kLinkTests = 5;
/// A sound link rests this many times as long as its last test took, so tests don't crowd a slow line.
constexpr Micros kRestPerTestTime = 20;

bool HasNode(std::uint32_t mask, NodeId node) { return (mask >> node & 1U) != 0; }

}  // namespace

void StuckLinks::OnMessage(const Inbound& inbound) {
  Incoming& in = incoming_.at(inbound.from);
  const auto* const beat = std::get_if<paxos::Heartbeat>(&inbound.message);
  if (in.is_stuck == in.is_reported && ApproximateSize(inbound.message) > kLargeMessageBytes) {
    const Micros rest = beat != nullptr ? kRestPerTestTime * in.transfer_time : 0;
    Micros& next_test_at = next_test_at_.at(inbound.from);
    next_test_at = std::max(next_test_at, core_.now + std::max(core_.options.timing.stuck, rest));
    in = {};  // Only once the state was reported: until then the peer keeps sending reminders.
  }
  if (beat == nullptr || beat->behind_blocks) {
    return;
  }
  Outgoing& out = outgoing_.at(inbound.from);
  if (HasNode(beat->stuck, core_.options.self)) {
    out.reported_by = inbound.stamp.run_id;
  } else if (out.reported_by == inbound.stamp.run_id) {
    out.reported_by.reset();
  }
  if (beat->was_stuck && !in.is_stuck) {
    in = {.wanted_test = core_.now, .is_stuck = true};
  }
}

bool StuckLinks::IsAhead(const paxos::Heartbeat& beat) const {
  return beat.decided > core_.log().decided() ||
         (beat.leading &&
          (beat.promised != core_.acceptor.accepted() || beat.tip > core_.acceptor.matched()));
}

void StuckLinks::Tick(const ArrivalTracker& arrivals) {
  const paxos::Timing& timing = core_.options.timing;
  const Micros now = core_.now;
  const Micros before = std::exchange(ticked_at_, now);
  // Time during which this node itself was stalled does not count.
  const Micros step = std::min(now - before, timing.silence);
  const std::tuple position(core_.acceptor.accepted(), core_.acceptor.matched(),
                            core_.log().decided());
  const bool has_advanced = std::exchange(position_, position) != position;
  const auto is_arriving = [&](NodeId peer) {
    return arrivals.TimeoutStart(peer, before) > before;
  };
  for (const NodeId peer : core_.election.peers()) {
    const paxos::Heartbeat* const last = core_.election.Last(peer);
    if (last == nullptr) {
      continue;
    }
    Incoming& in = incoming_.at(peer);
    if (!in.is_stuck && now < next_test_at_.at(peer) && (has_advanced || !IsAhead(*last))) {
      in = {};
    } else if (is_arriving(in.is_stuck ? peer : ArrivalTracker::kAnyPeer)) {
      in.waited = 0;  // The last test may be that slow message, or wait behind it.
      in.transfer_time += is_arriving(peer) && !in.is_stuck ? step : 0;
    } else if (core_.election.Linked(peer, now) &&
               core_.election.AgeOfLast(peer, now) < timing.stall) {
      const Micros interval = timing.stuck / kLinkTests;
      in.wanted_test = in.waited % interval + step >= interval ? now : in.wanted_test;
      in.waited += step;
      in.is_stuck = in.is_stuck || in.waited >= timing.stuck + core_.election.ToAndFrom(peer);
    }
  }
}

void StuckLinks::FillHeartbeat(NodeId peer, paxos::Heartbeat* beat) {
  beat->stuck = 0;
  for (const NodeId node : core_.election.peers()) {
    beat->stuck |= incoming_.at(node).is_stuck ? 1U << node : 0U;
  }
  Incoming& in = incoming_.at(peer);
  in.is_reported = in.is_stuck;
  beat->wanted_test = in.wanted_test;
  const paxos::Heartbeat* const last = core_.election.Last(peer);
  beat->was_stuck = IsStuck(core_.options.self, peer) && last != nullptr &&
                    !HasNode(last->stuck, core_.options.self);
}

bool StuckLinks::TakeTestRequest(NodeId peer) {
  const paxos::Heartbeat* const last = core_.election.Last(peer);
  return last != nullptr && last->wanted_test != 0 &&
         std::exchange(outgoing_.at(peer).sent_test, last->wanted_test) != last->wanted_test;
}

bool StuckLinks::IsStuck(NodeId from, NodeId to) const {
  if (to == core_.options.self) {
    return incoming_.at(from).is_stuck;
  }
  if (from == core_.options.self) {
    return outgoing_.at(to).reported_by.has_value();
  }
  const paxos::Heartbeat* const last = core_.election.Last(to);
  return last != nullptr && HasNode(last->stuck, from);
}

bool StuckLinks::ReachesQuorum() const {
  return core_.HasQuorum(core_.members(),
                         [this](NodeId node) { return !IsStuck(core_.options.self, node); });
}

bool StuckLinks::IsCutOff() const {
  const NodeId self = core_.options.self;
  const NodeId leader = core_.LeaderHint();
  return (!ReachesQuorum() && core_.HasConnectedQuorum()) || IsStuck(leader, self) ||
         IsStuck(self, leader);
}

bool StuckLinks::MustStepDown() const {
  const auto could_lead = [this](NodeId node) {
    const auto would_follow = [&](const Member& voter) {
      return voter.id == node || (voter.id != core_.options.self &&
                                  HasNode(core_.election.Last(node)->heard, voter.id) &&
                                  !IsStuck(node, voter.id) && !IsStuck(voter.id, node));
    };
    return core_.IsConnected(node) && core_.Votes(node) && !core_.election.Last(node)->full &&
           paxos::HasQuorum(core_.members(), would_follow);
  };
  const auto is_sound = [this](NodeId node) {
    return !IsStuck(core_.options.self, node) && !IsStuck(node, core_.options.self);
  };
  return !core_.HasQuorum(core_.members(), is_sound) &&
         std::ranges::any_of(core_.election.peers(), could_lead);
}

api::StuckLinks StuckLinks::Report() const {
  api::StuckLinks links{.node = core_.options.self};
  for (const NodeId peer : core_.election.peers()) {
    // A stuck link also delays heartbeats for seconds whenever a medium message precedes them.
    if (core_.now - core_.election.HeardAt(peer) > core_.options.timing.patience) {
      continue;
    }
    if (IsStuck(peer, links.node)) {
      links.senders.push_back(peer);
    }
    if (IsStuck(links.node, peer)) {
      links.receivers.push_back(peer);
    }
  }
  return links;
}

}  // namespace cairn::replica
