// The methods of Node that collect the status report and the metrics from its components.

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "node/node.h"

namespace cairn::node {
namespace {

constexpr Micros kTurnTimeTarget = 20'000;
/// The history catches up on this many blocks too quickly to deserve a note.
constexpr Slot kMinNotedHistoryLag = 10'000;
/// Prometheus scrapes every few seconds at most.
constexpr Micros kMetricsInterval = kSecond;

}  // namespace

api::StatusReport Node::Report() const {
  api::StatusReport report;
  report.replica = replica_.Report();
  monitors_.storage().AddLoss(&report.replica);
  service_.backups().AddToReport(&report);
  report.incarnation = durable_->directory.identity().incarnation;
  report.formed = formed_;
  report.era = replica_.fencing().era();
  report.cluster_key = replica_.heads().origin();
  report.signers = machine().signers().signers;
  report.members = replica_.ReportMembers();
  // Members send the removal notice only after the change is done, and they no longer send a
  // removed node the block that completes the change.
  if (removal_slot_ != 0 && removal_slot_ == report.replica.removed) {
    report.members.table.change_pending = false;
    report.members.waits.clear();
  }
  settings_.AddToReport(&report);
  for (const Member& peer : replica_.contacts().peers) {
    // A node without a vote also dials non-members from its file. Omit those unless heard.
    if (replica_.members().Find(peer.id) != nullptr || replica_.Hears(peer.id)) {
      report.links.push_back({peer.id, peers_->IsCut(peer.id)
                                           ? api::LinkState::kCut
                                           : replica_.fencing().LinkTo(peer.id)});
    }
  }
  report.dropped = peers_->dropped() + port_->dropped();
  report.verified = monitors_.storage().scrub().verified();
  report.sessions = machine().session_count();
  report.longest_turn = longest_turn_;
  AddNotes(&report);
  checkpointer_.AddToReport(&report);
  monitors_.storage().state().AddToReport(&report);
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
  if (const std::string& loss = monitors_.storage().loss(); !loss.empty()) {
    report->AddNote(api::NoteCode::kLostFiles, loss);
  }
  std::vector<std::string>& notes = report->notes;
  if (const Scrub& scrub = monitors_.storage().scrub(); scrub.passes() == 0) {
    notes.push_back(fmt::format("verifies the blocks from before its start: {} of {}",
                                scrub.verified(), scrub.total()));
  }
  if (const auto progress = durable_->history->progress();
      progress.size + kMinNotedHistoryLag < progress.total) {
    notes.push_back(fmt::format("builds the history for proofs: {} of {} blocks", progress.size,
                                progress.total));
  }
  signer_.AddNotes(report);
  monitors_.AddLinkNotes(&notes);
  if (std::string stuck = api::Describe(report->replica.stuck); !stuck.empty()) {
    notes.push_back(std::move(stuck));
  }
  port_->ListOutages(&notes);
  monitors_.AddHostNotes(&notes);
  if (longest_turn_ > kTurnTimeTarget) {
    notes.push_back(fmt::format(
        "the longest turn of its loop took {} ms of processor time; the target is {} ms",
        (longest_turn_ + 999) / 1000, kTurnTimeTarget / 1000));
  }
}

void Node::UpdateMetrics(const api::ReplicaStatus& status) {
  metrics_->CountElections(replica_.leadership().ballot, status.leader);
  if (last_turn_ - metrics_updated_at_ < kMetricsInterval) {
    return;
  }
  metrics_updated_at_ = last_turn_;
  monitors_.certificates().Poll(metrics_.get());
  const api::StatusReport report = Report();
  metrics_->Set(report);
  etcd_metrics_->Set(report, {.open_writes = service_.calls().CountOpenWrites(),
                              .free_bytes = monitors_.storage().disk().free_bytes(),
                              .extra_reserve = checkpointer_.ExtraReserve(),
                              .revision = machine().revision(),
                              .compacted = machine().compacted(),
                              .pruned = machine().retention().agreed.revision,
                              .keys = checkpointer_.meter().keys()});
  etcd_metrics_->Set(machine());
  metrics_->Set(Metric::kRestoredBlocks, replica_.transfer().block_fetcher().restored_blocks());
  metrics_->Set(Metric::kRevision, machine().revision());
  metrics_->Set(Metric::kOpenRequests, service_.calls().open_requests());
  metrics_->Set(Metric::kLeases, machine().leases().all().size());
  metrics_->Set(Metric::kWatches, service_.calls().watches().size());
  metrics_->Set(Metric::kWatchesBehind, service_.calls().watches().blocks_behind());
  const net::Traffic peer_traffic = peers_->traffic();
  const net::Traffic client_traffic = port_->traffic();
  metrics_->Set(Metric::kReceivedFromPeers, peer_traffic.received);
  metrics_->Set(Metric::kReceivedFromClients, client_traffic.received);
  metrics_->Set(Metric::kSentToPeers, peer_traffic.sent);
  metrics_->Set(Metric::kSentToClients, client_traffic.sent);
  metrics_->Set(Metric::kPeerConnections, peer_traffic.connections);
  metrics_->Set(Metric::kClientConnections, client_traffic.connections);
  metrics_->Set(Metric::kDenied, service_.denied());
  metrics_->Set(Metric::kDroppedFromPeers, peers_->dropped());
  metrics_->Set(Metric::kDroppedFromClients, port_->dropped());
  metrics_->Set(Metric::kUnsentToPeers, peers_->unsent());
  metrics_->Set(Metric::kUnsentToClients, port_->unsent());
  metrics_->Set(Metric::kLedgerLevelZero, durable_->ledger->LevelZeroTables());
  metrics_->Set(Metric::kStateLevelZero, durable_->state->LevelZeroTables());
  metrics_->Set(Metric::kVersionsLevelZero, service_.disk().IndexLevelZeroTables());
  metrics_->Set(Metric::kClockSkew, static_cast<double>(status.skew) / kSecond);
  metrics_->Set(Metric::kBackpressure,
                static_cast<double>(replica_.backpressure().total_wait()) / kSecond);
  metrics_->Set(Metric::kProofsLost, replica_.heads().lost_proofs().has_value());
  metrics_->Set(Metric::kProofMismatches, replica_.statements().mismatch_count());
  metrics_->Set(Metric::kProofKeyChanges, replica_.heads().signer_history().KeyChanges());
  monitors_.SetMetrics(metrics_.get());
  metrics_->Set(Metric::kLongestTurn, static_cast<double>(longest_turn_) * 1e-6);
  for (const api::LinkStatus& link : report.links) {
    etcd_metrics_->Set(link.peer, peers_->TrafficWith(link.peer));
    const paxos::Heartbeat* const last = replica_.LastOf(link.peer);
    const auto& fetched = replica_.transfer().block_fetcher().fetched();
    metrics_->Set(link.peer,
                  {.up = link.state == api::LinkState::kUp,
                   .behind = status.decided - std::min(status.decided, last ? last->decided : 0),
                   .round_trip = replica_.ToAndFrom(link.peer),
                   .fetched = fetched.contains(link.peer) ? fetched.at(link.peer) : 0});
  }
}

}  // namespace cairn::node
