// The network of a world, and the processor time that its nodes get.

#include <algorithm>
#include <utility>

#include "base/common/limits.h"
#include "core/replica/lane.h"
#include "sim/describe.h"
#include "sim/liar.h"
#include "sim/world.h"

namespace cairn::sim {
namespace {

/// As for an idle node in node/node.cc.
constexpr Micros kLongestStep = 100'000;
/// TCP retransmits after at least this long, and doubles the time with each retry.
constexpr Micros kLeastRetry = 200'000;
constexpr Micros kRepeatEvery = 40'000;
/// A node notices an incomplete frame after this time (net/peers/connection_tracker.cc), with a tick on either side.
constexpr Micros kSlowFrame = 40'000;

/// Whether the network must not duplicate the message (core/replica/peer_message.h).
bool OnlyOnce(const replica::Message& message) { return !replica::IsRetransmitted(message); }

bool IsLeadersVote(const replica::Inbound& inbound) {
  const auto* const vote = std::get_if<paxos::Accepted>(&inbound.message);
  return vote != nullptr && vote->ballot.node == inbound.from;
}

}  // namespace

void World::Endure(const Hardship& hardship) {
  // Each clock goes on from where it is: a leap would end leases early.
  for (const NodeId id : nodes_.ids()) {
    Node& node = nodes_.at(id);
    node.clock = Clock(node);
    node.looked_at = now_;
    node.stood = now_ - node.clock;
  }
  hardship_ = hardship;
  options_.delay_min = hardship.delay_min;
  options_.delay_max = hardship.delay_max;
}

Micros World::Clock(Node& node) {
  if (hardship_.hold_max == 0 && options_.labour.none()) {
    return now_ - node.stood;
  }
  node.clock += std::min(now_ - std::exchange(node.looked_at, now_), kLongestStep);
  return node.clock;
}

void World::RepeatBeats(NodeId id, Micros sync, bool stops_clock) {
  const Node& node = nodes_.at(id);
  const auto at = [&](Micros after, auto action) {
    At(now_ + after, [this, id, action, life = node.life] {
      if (nodes_.at(id).replica && nodes_.at(id).life == life) {
        action(nodes_.at(id));
      }
    });
  };
  for (Micros after = 2 * kRepeatEvery; after < sync; after += kRepeatEvery) {
    at(after, [this, id](const Node& waiting) {
      for (const NodeId to : waiting.beats.ids()) {
        Deliver(id, {to, waiting.beats.at(to)});
      }
    });
  }
  if (stops_clock && sync > kLongestStep) {
    at(sync, [sync](Node& done) { done.stood += sync - kLongestStep; });
  }
}

void World::TellReplaced(NodeId id) {
  for (const replica::RejectedSender& stranger :
       nodes_.at(id).replica->fencing().TakeRejections()) {
    if (stranger.kind == replica::RejectedSender::Kind::kRemoved) {
      TellRemoved(PlaceOf(id, stranger.node), stranger.incarnation, stranger.removed_at);
    }
    if (stranger.kind != replica::RejectedSender::Kind::kReplaced) {
      continue;
    }
    At(now_, [this, stranger, to = PlaceOf(id, stranger.node)] {
      if (Up(to) && disk(to).incarnation() == stranger.incarnation) {
        Happen(to, [](replica::Replica& replica) { replica.fencing().OnReplacedNotice(); });
      }
    });
  }
}

/// Messages from one node to another may overtake each other, but not on one connection.
std::optional<Micros> World::ArrivalOf(NodeId from, const replica::Outbound& message) {
  const Micros sent = now_ + nodes_.at(from).worked;
  Micros way = random_.Between(options_.delay_min, options_.delay_max);
  if (random_.Chance(options_.straggling)) {
    way += random_.Below(1'000'000);
  }
  if (const auto delay = delays_.find({from, message.to}); delay != delays_.end()) {
    way += delay->second;
  }
  if (!hardship_.InOrder()) {
    return sent + way;
  }
  Micros retry = std::max(kLeastRetry, 2 * options_.delay_max);
  for (int i = 0; i < hardship_.most_retries && random_.Chance(hardship_.stalls); ++i) {
    way += retry;
    retry *= 2;
  }
  Connection& connection = connections_[{from, message.to, replica::LaneOf(message.message)}];
  if (replica::IsRetransmitted(message.message) &&
      connection.Queued(sent, hardship_) >= kMaxPeerQueueBytes) {
    return std::nullopt;
  }
  return connection.Send(sent, replica::ApproximateSize(message.message), way, hardship_);
}

void World::ChokePort(NodeId node, std::size_t block_bytes) {
  for (const NodeId other : all_ids_) {
    Choke(node, other, block_bytes);
    Choke(other, node, block_bytes);
  }
}

bool World::IsChoked(NodeId from, const replica::Outbound& message) {
  const auto link = choked_.find({from, message.to});
  if (link == choked_.end()) {
    return false;
  }
  const replica::Lane lane = replica::LaneOf(message.message);
  const std::size_t limit = lane == replica::Lane::kLarge ? link->second.block_bytes : kMtu;
  Micros& until = link->second.blocked_until[lane];
  if (now_ >= until && replica::ApproximateSize(message.message) > limit) {
    until = now_ + options_.stuck_after / 2;  // 5 s by default, as in net/peers/socket_set.cc
  }
  return now_ < until;
}

void World::Deliver(NodeId from, const replica::Outbound& message) {
  const std::size_t kind = message.message.index();
  trace_ = (trace_ ^ (now_ << 16 | from << 12 | message.to << 8 | kind)) * 0x100000001b3U;
  if (!options_.labour.none()) {
    nodes_.at(from).worked += options_.labour.Say(replica::ApproximateSize(message.message));
  }
  if (const auto* beat = std::get_if<paxos::Heartbeat>(&message.message);
      beat != nullptr && !beat->behind_blocks) {
    nodes_.at(from).beats.Put(message.to, *beat);
  }
  if (!nodes_.contains(message.to) || (is_lost_ && is_lost_(from, message)) ||
      IsChoked(from, message)) {
    return;
  }
  const NodeId place = PlaceOf(from, message.to);
  Send(from, place, message);
  if (random_.Chance(options_.duplication) && !OnlyOnce(message.message)) {
    Send(from, place, message);
  }
  // After a restore, an address may lead to the new node or to the lost one.
  const NodeId other = IsCopy(place) ? message.to : message.to + kCopies;
  if (era() > 0 && nodes_.contains(other) && Up(other) && !OnlyOnce(message.message) &&
      random_.Chance(0.2)) {
    Send(from, other, message);
  }
}

void World::Send(NodeId from, NodeId place, const replica::Outbound& message) {
  if (random_.Chance(options_.loss)) {
    return;
  }
  const Node& sender = nodes_.at(from);
  replica::Inbound inbound{
      IdOf(from),
      sender.disk.incarnation(),
      message.message,
      sender.startup ? sender.startup->transfer.stamp()
                     : sender.replica->fencing().MakeStamp(sender.disk.commits()),
      sender.startup ? replica::SeenStamp() : sender.replica->fencing().SeenStampOf(message.to),
      sender.disk.era()};
  if (release(from) != Release::kPresent || release(place) != Release::kPresent) {
    // Up to 0.7.0, leaders announce no vote (R5), and nodes neither use one nor report their tip.
    if (IsLeadersVote(inbound)) {
      return;
    }
    if (auto* const ack = std::get_if<paxos::ProbeAck>(&inbound.message)) {
      ack->durable_tip = 0;
    }
  }
  if (lie_ && (Up(place) || IsStarting(place))) {
    Random dice(*std::exchange(lie_, std::nullopt));
    const Node& told = nodes_.at(place);
    situations_.Note(Situation::kFalseWord);
    const replica::Stamp stamp =
        told.startup ? told.startup->transfer.stamp() : told.replica->fencing().MakeStamp(0);
    if (!Exaggerate(&inbound, told.disk.incarnation(), stamp.run_id, dice)) {
      return;
    }
    // A digest is a vote. The word of the only voter is that of a quorum, so nobody can tell it from the truth.
    auto* const beat = std::get_if<paxos::Heartbeat>(&inbound.message);
    if (beat != nullptr && told.replica && told.replica->members().CountVoters() == 1) {
      beat->digest = std::get<paxos::Heartbeat>(message.message).digest;
    }
  }
  if (const std::optional<Micros> arrival = ArrivalOf(from, message)) {
    if (const auto* beat = std::get_if<paxos::Heartbeat>(&message.message);
        beat != nullptr && beat->leading && beat->satisfied) {
      led_at_ = std::max(led_at_, *arrival);
    }
    if (replica::HasLargeBlocks(message.message)) {
      Micros& confirmed_at = nodes_.at(from).blocks_confirmed_at.at(message.to);
      confirmed_at = std::max(confirmed_at, *arrival + options_.delay_min);
    }
    ReportProgress(from, place, *arrival, replica::ApproximateSize(message.message));
    At(*arrival, [this, from, place, life = life(place), sent = std::move(inbound)]() mutable {
      Arrive(from, place, life, sent);
    });
  }
}

void World::ReportProgress(NodeId from, NodeId to, Micros arrival, std::size_t bytes) {
  const Micros duration = hardship_.bandwidth == 0 ? 0 : bytes * kSecond / hardship_.bandwidth;
  for (Micros passed = kSlowFrame; passed < duration; passed += kSlowFrame) {
    At(arrival - duration + passed, [this, from, to] {
      if (Up(to) && !cuts_.contains({from, to})) {
        Happen(to, [this, from, to](replica::Replica& replica) {
          replica.transfer().OnMessageProgress(IdOf(from), Clock(nodes_.at(to)));
        });
      }
    });
  }
}

void World::Arrive(NodeId from, NodeId to, std::uint64_t life, replica::Inbound& inbound) {
  Node& node = nodes_.at(to);
  if (cuts_.contains({from, to}) || (node.replica ? !Admits(from, to) : !node.startup)) {
    return;
  }
  if (options_.trace != nullptr) {
    Trace(std::to_string(from) + " -> " + std::to_string(to) + "  " + Describe(inbound.message));
  }
  if (const auto* beat = std::get_if<paxos::Heartbeat>(&inbound.message)) {
    ClusterVersion& heard = node.heard_speak.at(inbound.from);
    heard = std::max(heard, beat->speaks);
  }
  if (node.startup) {
    return TransferTurn(to, &inbound);
  }
  NoteArrival(to, inbound, life);
  node.woken = true;
  if (options_.labour.none() && !node.is_in_turn && now_ >= node.paused_until &&
      node.inbox.empty()) {
    return Turn(to, &inbound);
  }
  const std::size_t bytes = replica::ApproximateSize(inbound.message);
  Happen(
      to, [this, to, arrived = std::move(inbound)](replica::Replica&) { Step(to, arrived); },
      Share::kPeers, bytes);
}

}  // namespace cairn::sim
