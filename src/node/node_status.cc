// The methods of Node that collect the status report and the metrics from its components.

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "node/node.h"

namespace cairn::node {
namespace {

constexpr Micros kLongTurn = 20'000;
/// The history catches up on this many blocks too quickly to deserve a note.
constexpr Slot kShortWork = 10'000;
/// Prometheus scrapes every few seconds at most.
constexpr Micros kMeasureEvery = kSecond;

}  // namespace

api::StatusReport Node::Report() const {
  api::StatusReport report;
  report.replica = replica_.Report();
  service_.backups().Describe(&report);
  report.incarnation = memory_->directory.identity().incarnation;
  report.formed = formed_;
  report.era = replica_.fencing().era();
  report.cluster_key = replica_.heads().origin();
  report.signers = machine().signers().signers;
  report.members = replica_.ReportMembers();
  // Members send the removal notice only after the change is done, and they no longer send a
  // removed node the block that completes the change.
  if (dismissed_at_ != 0 && dismissed_at_ == report.replica.removed) {
    report.members.table.open = false;
    report.members.waits.clear();
  }
  settings_.Describe(&report);
  for (const Member& peer : replica_.contacts().peers) {
    // A node without a vote also dials non-members from its file. Omit those unless heard.
    if (replica_.members().Find(peer.id) != nullptr || replica_.Hears(peer.id)) {
      report.links.push_back({peer.id, peers_->IsCut(peer.id)
                                           ? api::LinkState::kCut
                                           : replica_.fencing().LinkTo(peer.id)});
    }
  }
  report.dropped = peers_->dropped() + door_->dropped();
  report.verified = monitors_.storage().scrub().verified();
  report.sessions = machine().session_count();
  report.longest_turn = longest_turn_;
  AddNotes(&report);
  checkpointer_.Describe(&report);
  monitors_.storage().state().Describe(&report);
  if (driver_.stops().paused()) {
    // What the node knew before the pause may be out of date.
    report.replica.role = api::NodeRole::kPaused;
    report.replica.quorum = false;
    report.replica.leader = 0;
    report.replica.words = "node " + std::to_string(self_) + " is paused";
  }
  return report;
}

void Node::AddNotes(api::StatusReport* report) const {
  driver_.stops().AddNotes(report);
  std::vector<std::string>& notes = report->notes;
  if (const Scrub& scrub = monitors_.storage().scrub(); scrub.passes() == 0) {
    notes.push_back(fmt::format("verifies the blocks from before its start: {} of {}",
                                scrub.verified(), scrub.all()));
  }
  if (const auto made = memory_->history->progress(); made.size + kShortWork < made.all) {
    notes.push_back(
        fmt::format("builds the history for proofs: {} of {} blocks", made.size, made.all));
  }
  signer_.ListNotes(report);
  monitors_.AddLinkNotes(&notes);
  if (std::string stuck = api::Describe(report->replica.stuck); !stuck.empty()) {
    notes.push_back(std::move(stuck));
  }
  door_->ListOutages(&notes);
  monitors_.AddHostNotes(&notes);
  if (longest_turn_ > kLongTurn) {
    notes.push_back(fmt::format(
        "the longest turn of its loop took {} ms of processor time; the target is {} ms",
        (longest_turn_ + 999) / 1000, kLongTurn / 1000));
  }
}

void Node::Measure(const api::ReplicaStatus& status) {
  metrics_->CountElections(replica_.leadership().ballot, status.leader);
  if (last_turn_ - measured_at_ < kMeasureEvery) {
    return;
  }
  measured_at_ = last_turn_;
  monitors_.certificates().Poll(metrics_.get());
  const api::StatusReport report = Report();
  metrics_->Set(report);
  of_etcd_->Set(report, {.open_writes = service_.calls().CountOpenWrites(),
                         .free = monitors_.storage().disk().free_bytes(),
                         .kept = checkpointer_.RoomToKeep(),
                         .revision = machine().revision(),
                         .compacted = machine().compacted(),
                         .pruned = machine().retention().agreed.revision,
                         .keys = checkpointer_.meter().keys()});
  of_etcd_->Set(machine());
  metrics_->Set(Figure::kRestoredBlocks, replica_.transfer().learner().restored());
  metrics_->Set(Figure::kRevision, machine().revision());
  metrics_->Set(Figure::kOpenRequests, service_.calls().open_requests());
  metrics_->Set(Figure::kLeases, machine().leases().all().size());
  metrics_->Set(Figure::kWatches, service_.calls().watches().size());
  metrics_->Set(Figure::kWatchesBehind, service_.calls().watches().behind());
  const net::Traffic peer_traffic = peers_->traffic();
  const net::Traffic client_traffic = door_->traffic();
  metrics_->Set(Figure::kReceivedFromPeers, peer_traffic.received);
  metrics_->Set(Figure::kReceivedFromClients, client_traffic.received);
  metrics_->Set(Figure::kSentToPeers, peer_traffic.sent);
  metrics_->Set(Figure::kSentToClients, client_traffic.sent);
  metrics_->Set(Figure::kPeerConnections, peer_traffic.connections);
  metrics_->Set(Figure::kClientConnections, client_traffic.connections);
  metrics_->Set(Figure::kDenied, service_.denied());
  metrics_->Set(Figure::kDroppedFromPeers, peers_->dropped());
  metrics_->Set(Figure::kDroppedFromClients, door_->dropped());
  metrics_->Set(Figure::kUnsentToPeers, peers_->unsent());
  metrics_->Set(Figure::kUnsentToClients, door_->unsent());
  metrics_->Set(Figure::kLedgerLevelZero, memory_->ledger->LevelZeroTables());
  metrics_->Set(Figure::kStateLevelZero, memory_->state->LevelZeroTables());
  metrics_->Set(Figure::kVersionsLevelZero, service_.disk().IndexLevelZeroTables());
  metrics_->Set(Figure::kClockSkew, static_cast<double>(status.skew) / kSecond);
  metrics_->Set(Figure::kBackpressure,
                static_cast<double>(replica_.backpressure().total_wait()) / kSecond);
  metrics_->Set(Figure::kProofsLost, replica_.heads().lost().has_value());
  metrics_->Set(Figure::kProofMismatches, replica_.statements().mismatch_count());
  metrics_->Set(Figure::kProofKeyChanges, replica_.heads().succession().KeyChanges());
  monitors_.SetMetrics(metrics_.get());
  metrics_->Set(Figure::kLongestTurn, static_cast<double>(longest_turn_) * 1e-6);
  for (const api::LinkStatus& link : report.links) {
    of_etcd_->Set(link.peer, peers_->TrafficWith(link.peer));
    const paxos::Heartbeat* const last = replica_.LastOf(link.peer);
    const auto& fetched = replica_.transfer().learner().fetched();
    metrics_->Set(link.peer,
                  {.up = link.state == api::LinkState::kUp,
                   .behind = status.decided - std::min(status.decided, last ? last->decided : 0),
                   .round_trip = replica_.ToAndFrom(link.peer),
                   .fetched = fetched.contains(link.peer) ? fetched.at(link.peer) : 0});
  }
}

}  // namespace cairn::node
