// What a running node measures of itself.

#include "api/readiness.h"
#include "node/node.h"
#include "system/clock.h"

namespace cairn::node {
namespace {

/// Prometheus asks every few seconds at most.
constexpr Micros kMeasureEvery = kSecond;

}  // namespace

void Node::Measure(const api::ReplicaStatus& status) {
  if (const Ballot& ballot = replica_.leadership().ballot; ballot != won_) {
    won_ = ballot;
    metrics_->Add(Figure::kElectionsWon);
  }
  if (status.leader != 0 && status.leader != last_leader_) {
    metrics_->Add(Figure::kLeaderChanges, last_leader_ == 0 ? 0 : 1);
    last_leader_ = status.leader;
  }
  if (last_turn_ - measured_at_ < kMeasureEvery) {
    return;
  }
  measured_at_ = last_turn_;
  const api::StatusReport report = Report();
  const auto set = [this](Figure figure, auto value) {
    metrics_->Set(figure, static_cast<double>(value));
  };
  set(Figure::kIsLeader, status.role == "leader");
  set(Figure::kHasQuorum, status.quorum);
  set(Figure::kReady, api::WhyNotReady(report).empty());
  set(Figure::kBallotRound, status.ballot.round);
  set(Figure::kTipSlot, status.tip);
  set(Figure::kDecidedSlot, status.decided);
  set(Figure::kAppliedSlot, status.applied);
  set(Figure::kBehindSlots, status.goal - std::min(status.goal, status.applied));
  set(Figure::kLostSlots, status.lost);
  set(Figure::kRestoredBlocks, replica_.restored());
  set(Figure::kRevision, machine().revision());
  set(Figure::kOpenRequests, service_.open_requests());
  set(Figure::kSessions, report.sessions);
  set(Figure::kLeases, machine().leases().all().size());
  set(Figure::kWatches, service_.watches());
  set(Figure::kWatchesBehind, service_.watches_behind());
  const net::Traffic with_peers = peers_->traffic();
  const net::Traffic with_clients = door_->traffic();
  set(Figure::kReceivedFromPeers, with_peers.received);
  set(Figure::kReceivedFromClients, with_clients.received);
  set(Figure::kSentToPeers, with_peers.sent);
  set(Figure::kSentToClients, with_clients.sent);
  set(Figure::kPeerConnections, with_peers.connections);
  set(Figure::kClientConnections, with_clients.connections);
  set(Figure::kDenied, service_.denied());
  set(Figure::kDroppedFromPeers, peers_->dropped());
  set(Figure::kDroppedFromClients, door_->dropped());
  set(Figure::kUnsentToPeers, peers_->unsent());
  set(Figure::kUnsentToClients, door_->unsent());
  set(Figure::kDiskFree, disk_.free_bytes());
  set(Figure::kDiskFull, status.full);
  set(Figure::kProofsLost, replica_.heads().lost().has_value());
  if (const std::uint64_t passes = scrub_.passes(); passes != scrub_passes_) {
    scrub_passes_ = passes;
    set(Figure::kScrubPasses, passes);
    set(Figure::kScrubTime, system::WallNow() / kSecond);
  }
  set(Figure::kScrubVerified, scrub_.verified());
  set(Figure::kScrubBlocks, scrub_.all());
  metrics_->Set(Figure::kLongestTurn, static_cast<double>(longest_turn_) * 1e-6);
  for (const api::LinkStatus& link : report.links) {
    const paxos::Heartbeat* const last = replica_.LastOf(link.peer);
    const auto fetched = replica_.fetched().find(link.peer);
    metrics_->Set(link.peer,
                  {.up = link.state == "up",
                   .behind = status.decided - std::min(status.decided, last ? last->decided : 0),
                   .round_trip = replica_.ToAndFrom(link.peer),
                   .fetched = fetched == replica_.fetched().end() ? 0 : fetched->second});
  }
}

}  // namespace cairn::node
