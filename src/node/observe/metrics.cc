#include "node/observe/metrics.h"

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <fstream>
#include <set>
#include <system_error>
#include <utility>

#include "api/readiness.h"
#include "base/system/clock.h"
#include "core/chain/block_format.h"
#include "net/codec/wire.h"
#include "storage/files/background_work.h"

namespace cairn::node {
namespace {

using text::kCounter;
using text::kGauge;

struct MetricRow {
  Metric metric;
  const char* type;
  const char* name;
  const char* help;
  text::Label label = {};  ///< Rows with the same name must be adjacent.
};

constexpr auto kMetricRows = std::to_array<MetricRow>({
    {Metric::kIsLeader, kGauge, "cairn_is_leader", "Whether this node leads."},
    {Metric::kHasQuorum, kGauge, "cairn_has_quorum",
     "Whether this node leads or hears a leader with a majority."},
    {Metric::kReady, kGauge, "cairn_ready", "Whether /readyz answers ok."},
    {Metric::kBallotRound, kGauge, "cairn_ballot_round",
     "Round of the ballot of its leader: it grows with every election."},
    {Metric::kClusterVersion, kGauge, "cairn_cluster_version",
     "Cluster version that it has applied."},
    {Metric::kSupportedVersion, kGauge, "cairn_spoken_cluster_version",
     "Greatest cluster version that this node supports."},
    {Metric::kVoters,
     kGauge,
     "cairn_members",
     "Members of the cluster, by its decided blocks.",
     {"role", "voter"}},
    {Metric::kLearners, kGauge, "cairn_members", "", {"role", "learner"}},
    {Metric::kJoining, kGauge, "cairn_members", "", {"role", "joining"}},
    {Metric::kChangeOpen, kGauge, "cairn_member_change_open",
     "Whether a change of voters is not done yet."},
    {Metric::kRemoved, kGauge, "cairn_is_removed",
     "Whether this node was removed from the cluster."},
    {Metric::kTipSlot, kGauge, "cairn_tip_slot", "Slot of the newest block of its log."},
    {Metric::kDecidedSlot, kGauge, "cairn_decided_slot", "Newest slot that it knows as decided."},
    {Metric::kAppliedSlot, kGauge, "cairn_applied_slot", "Slot up to which its state is applied."},
    {Metric::kBehindSlots, kGauge, "cairn_behind_slots",
     "Decided blocks that it has heard of and not yet applied."},
    {Metric::kLostSlots, kGauge, "cairn_lost_slots",
     "Decided blocks that its disk has lost and that it fetches again."},
    {Metric::kRestoredBlocks, kCounter, "cairn_restored_blocks_total",
     "Blocks that its disk had lost and that it has fetched again."},
    {Metric::kRevision, kGauge, "cairn_revision", "Revision of its store."},
    {Metric::kElectionsWon, kCounter, "cairn_elections_won_total",
     "Elections that this node has won."},
    {Metric::kLeaderChanges, kCounter, "cairn_leader_changes_total",
     "Changes of the leader that it follows."},
    {Metric::kOpenRequests, kGauge, "cairn_open_requests",
     "Requests of its clients that wait for an answer."},
    {Metric::kSessions, kGauge, "cairn_sessions", "Client sessions that its state remembers."},
    {Metric::kLeases, kGauge, "cairn_leases", "Leases in its store."},
    {Metric::kWatches, kGauge, "cairn_watches", "Watches that wait for a change."},
    {Metric::kWatchesBehind, kGauge, "cairn_watches_behind_slots",
     "Applied blocks whose changes the watches have not yet been told."},
    {Metric::kPeerConnections,
     kGauge,
     "cairn_connections",
     "Connections that are open: of other nodes, and of clients (HTTP included).",
     {"port", "peer"}},
    {Metric::kClientConnections, kGauge, "cairn_connections", "", {"port", "client"}},
    {Metric::kReceivedFromPeers,
     kCounter,
     "cairn_received_bytes_total",
     "Bytes that were received.",
     {"port", "peer"}},
    {Metric::kReceivedFromClients, kCounter, "cairn_received_bytes_total", "", {"port", "client"}},
    {Metric::kSentToPeers,
     kCounter,
     "cairn_sent_bytes_total",
     "Bytes that were sent.",
     {"port", "peer"}},
    {Metric::kSentToClients, kCounter, "cairn_sent_bytes_total", "", {"port", "client"}},
    {Metric::kDenied, kCounter, "cairn_denied_calls_total",
     "Calls that the key of their client does not allow."},
    {Metric::kDroppedFromPeers,
     kCounter,
     "cairn_dropped_messages_total",
     "Messages that were invalid, or not meant for this node.",
     {"port", "peer"}},
    {Metric::kDroppedFromClients, kCounter, "cairn_dropped_messages_total", "", {"port", "client"}},
    {Metric::kUnsentToPeers,
     kCounter,
     "cairn_unsent_messages_total",
     "Messages that were dropped because the receiver is gone or too slow.",
     {"port", "peer"}},
    {Metric::kUnsentToClients, kCounter, "cairn_unsent_messages_total", "", {"port", "client"}},
    {Metric::kClockSkew, kGauge, "cairn_clock_skew_seconds",
     "How far this node's clock is ahead of the majority's; negative if it is behind."},
    {Metric::kDiskFree, kGauge, "cairn_disk_free_bytes",
     "Free space on the disk of the data directory."},
    {Metric::kDiskFull, kGauge, "cairn_disk_full",
     "Whether the disk is full: the node takes no new blocks."},
    {Metric::kFilesLost, kGauge, "cairn_files_lost",
     "Whether files of its data directory were deleted, moved or replaced: it does not vote."},
    {Metric::kLedgerBytes,
     kGauge,
     "cairn_disk_used_bytes",
     "Space that a part of its data directory takes.",
     {"part", "ledger"}},
    {Metric::kStateBytes, kGauge, "cairn_disk_used_bytes", "", {"part", "state"}},
    {Metric::kVersionsBytes, kGauge, "cairn_disk_used_bytes", "", {"part", "versions"}},
    {Metric::kHistoryBytes, kGauge, "cairn_disk_used_bytes", "", {"part", "history"}},
    {Metric::kCheckpointsBytes, kGauge, "cairn_disk_used_bytes", "", {"part", "checkpoints"}},
    {Metric::kLedgerLevelZero,
     kGauge,
     "cairn_level0_tables",
     "Tables of RocksDB that wait for their first compaction.",
     {"part", "ledger"}},
    {Metric::kStateLevelZero, kGauge, "cairn_level0_tables", "", {"part", "state"}},
    {Metric::kVersionsLevelZero, kGauge, "cairn_level0_tables", "", {"part", "versions"}},
    {Metric::kLiveBytes, kGauge, "cairn_live_bytes",
     "About the size of a checkpoint of its present state."},
    {Metric::kRetainsAll, kGauge, "cairn_retains_all", "Whether the policy keeps all blocks."},
    {Metric::kBaseSlot, kGauge, "cairn_base_slot",
     "Slot below which it has pruned its blocks; 0: it has all."},
    {Metric::kPendingSlot, kGauge, "cairn_checkpoint_pending_slot",
     "Slot of the checkpoint that waits to be agreed; 0: none does."},
    {Metric::kAgreedSlot, kGauge, "cairn_checkpoint_agreed_slot",
     "Slot of the newest checkpoint whose digest the chain records; 0: none."},
    {Metric::kCheckpoints, kCounter, "cairn_checkpoints_total", "Checkpoints that it has written."},
    {Metric::kCheckpointFailures, kCounter, "cairn_checkpoint_failures_total",
     "Checkpoints that it could not write."},
    {Metric::kCheckpointSeconds, kGauge, "cairn_checkpoint_seconds",
     "Time that its last checkpoint took."},
    {Metric::kPruningWaitSeconds, kGauge, "cairn_pruning_waits_seconds",
     "Time for which its base has stayed below the agreed checkpoint."},
    {Metric::kStateDiffered, kGauge, "cairn_state_differed",
     "Whether its quarantine has a checkpoint whose digest was not the quorum's."},
    {Metric::kComparisonAge, kGauge, "cairn_state_comparison_age_seconds",
     "Time since a majority last confirmed its whole state, or else since its start."},
    {Metric::kStateMismatches, kCounter, "cairn_state_mismatches_total",
     "Times that it has found another state at a peer."},
    {Metric::kInstallParts, kGauge, "cairn_install_parts",
     "Parts of the checkpoint that it fetches; 0: it fetches none."},
    {Metric::kInstallFetchedParts, kGauge, "cairn_install_fetched_parts",
     "Parts of that checkpoint that have arrived."},
    {Metric::kLostParts, kGauge, "cairn_lost_parts",
     "Parts of its base that are damaged and that it fetches again."},
    {Metric::kProofsLost, kGauge, "cairn_proofs_lost",
     "Whether the cluster serves, and too few nodes have keys that verifiers know."},
    {Metric::kProofMismatches, kCounter, "cairn_proof_mismatches_total",
     "Answers for this node's proofs that differed from those of the other nodes."},
    {Metric::kProofKeyChanges, kGauge, "cairn_proof_key_changes",
     "Changes of signing keys that each new proof contains."},
    {Metric::kBackupAge, kGauge, "cairn_backup_age_seconds",
     "Time since the last backup, or else since the cluster formed; 0: not known."},
    {Metric::kBackupSlot, kGauge, "cairn_backup_slot",
     "Last slot of that backup; 0: there was none."},
    {Metric::kCertificateExpiry,
     kGauge,
     "cairn_certificate_expiry_timestamp_seconds",
     "When the first certificate of a file in use expires; 0: there is none.",
     {"file", "http_cert"}},
    {Metric::kAuthorityExpiry,
     kGauge,
     "cairn_certificate_expiry_timestamp_seconds",
     "",
     {"file", "http_client_ca"}},
    {Metric::kCertificateRejected, kGauge, "cairn_certificate_rejected",
     "Whether the node can't use the TLS files that are on its disk."},
    {Metric::kScrubPasses, kCounter, "cairn_scrub_passes_total",
     "Times that all blocks and the state were read and verified."},
    {Metric::kScrubVerified, kGauge, "cairn_scrub_verified_blocks",
     "Blocks that the current pass has verified."},
    {Metric::kScrubBlocks, kGauge, "cairn_scrub_blocks",
     "Blocks that the current pass has to verify."},
    {Metric::kScrubTime, kGauge, "cairn_scrub_last_pass_timestamp_seconds",
     "When the last pass ended; 0: none has."},
    {Metric::kBackpressure, kCounter, "cairn_backpressure_seconds_total",
     "Time for which blocks were held up until RocksDB had written a table file."},
    {Metric::kLongestTurn, kGauge, "cairn_longest_turn_seconds",
     "Processor time of the longest turn of its loop; the target is 0.02."},
});

struct PeerMetric {
  const char* name;
  const char* type;
  const char* help;
};
constexpr std::size_t kPeerUp = 0;
constexpr std::size_t kPeerStuck = 4;
constexpr std::array<PeerMetric, 5> kPeerMetrics = {{
    {"cairn_peer_up", kGauge, "Whether this node hears the other one."},
    {"cairn_peer_behind_slots", kGauge,
     "Decided blocks that the other node did not know in its last message."},
    {"cairn_peer_round_trip_seconds", kGauge,
     "Typical round-trip time to the other node; 0: not measured."},
    {"cairn_fetched_blocks_total", kCounter, "Blocks that the other node has sent on request."},
    {"cairn_peer_stuck", kGauge,
     "Whether the link with the other node carries heartbeats, but no blocks."},
}};

constexpr std::array kRequestKindNames = {"write", "read", "lease"};

bool IsZeroWhileStalled(Metric metric) {
  return metric == Metric::kIsLeader || metric == Metric::kHasQuorum || metric == Metric::kReady;
}

std::size_t CountQuarantined(const std::string& directory) {
  std::error_code error;
  std::size_t count = 0;
  for (std::filesystem::directory_iterator entry(directory + "/quarantine", error), end;
       !error && entry != end; entry.increment(error)) {
    ++count;
  }
  return count;
}

double ResidentBytes() {
  std::ifstream pages("/proc/self/statm");
  double all = 0;
  double resident = 0;
  pages >> all >> resident;
  return resident * static_cast<double>(::sysconf(_SC_PAGESIZE));
}

double CpuSeconds() {
  rusage usage{};
  ::getrusage(RUSAGE_SELF, &usage);
  return static_cast<double>(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) +
         static_cast<double>(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec) * 1e-6;
}

}  // namespace

Metrics::Metrics(std::string directory)
    : directory_(std::move(directory)), last_turn_(system::MonotonicNow()) {}

void Metrics::CountElections(const Ballot& won, NodeId leader) {
  if (won != last_won_) {
    last_won_ = won;
    Add(Metric::kElectionsWon);
  }
  if (leader != 0 && leader != last_leader_) {
    Add(Metric::kLeaderChanges, last_leader_ == 0 ? 0 : 1);
    last_leader_ = leader;
  }
}

void Metrics::RecordTurn(Micros took) {
  turn_times_.Record(took);
  last_turn_.store(system::MonotonicNow(), std::memory_order_relaxed);
}

void Metrics::Set(const api::StatusReport& report) {
  const api::ReplicaStatus& status = report.replica;
  Set(Metric::kIsLeader, status.role == api::NodeRole::kLeader);
  Set(Metric::kHasQuorum, status.quorum);
  Set(Metric::kReady, api::WhyNotReady(report).empty());
  Set(Metric::kBallotRound, status.ballot.round);
  Set(Metric::kClusterVersion, status.version);
  Set(Metric::kSupportedVersion, status.speaks);
  const Members& members = report.members.table;
  Set(Metric::kVoters, members.CountVoters());
  Set(Metric::kLearners, std::ranges::count(members.entries, MemberRole::kLearner, &Member::role));
  Set(Metric::kJoining, std::ranges::count(members.entries, MemberRole::kJoining, &Member::role));
  // A removed node may never learn that its removal is done.
  Set(Metric::kChangeOpen, members.change_pending && status.removed == 0);
  Set(Metric::kRemoved, status.removed != 0);
  Set(Metric::kTipSlot, status.tip);
  Set(Metric::kDecidedSlot, status.decided);
  Set(Metric::kAppliedSlot, status.applied);
  Set(Metric::kBehindSlots, status.goal - std::min(status.goal, status.applied));
  Set(Metric::kLostSlots, status.lost);
  Set(Metric::kSessions, report.sessions);
  Set(Metric::kBackupAge, report.backup_age ? std::max<std::uint64_t>(*report.backup_age, 1) : 0);
  Set(Metric::kBackupSlot, report.backup_slot);
  Set(Metric::kDiskFull, status.full);
  Set(Metric::kFilesLost, report.coded_notes.contains(api::NoteCode::kLostFiles));
  Set(Metric::kLedgerBytes, report.disk.ledger);
  Set(Metric::kStateBytes, report.disk.state);
  Set(Metric::kVersionsBytes, report.disk.versions);
  Set(Metric::kHistoryBytes, report.disk.history);
  Set(Metric::kCheckpointsBytes, report.disk.checkpoints);
  Set(Metric::kLiveBytes, report.disk.live);
  Set(Metric::kRetainsAll, status.policy.kind == RetentionPolicy::Kind::kAll);
  Set(Metric::kBaseSlot, status.base);
  Set(Metric::kPendingSlot, status.pending);
  Set(Metric::kAgreedSlot, status.agreed);
  Set(Metric::kStateDiffered, report.differed != 0);
  Set(Metric::kComparisonAge, report.comparison.age);
  Set(Metric::kStateMismatches, report.comparison.differences);
  Set(Metric::kInstallParts, status.parts);
  Set(Metric::kInstallFetchedParts, status.parts_here);
  Set(Metric::kLostParts, status.lost_parts);
  const std::set<NodeId> stuck = status.stuck.Peers();
  for (NodeId peer = 1; peer <= kMaxNodes; ++peer) {
    peers_.at(peer).values[kPeerStuck] = stuck.contains(peer) ? 1 : 0;
    if (std::ranges::count(report.links, peer, &api::LinkStatus::peer) == 0) {
      peers_.at(peer).exists = false;
    }
  }
}

void Metrics::Set(NodeId peer, const PeerStats& stats) {
  PeerRow& row = peers_.at(peer);
  row.values[kPeerUp] = stats.up ? 1 : 0;
  row.values[1] = static_cast<double>(stats.behind);
  row.values[2] = static_cast<double>(stats.round_trip) * 1e-6;
  row.values[3] = static_cast<double>(stats.fetched);
  row.exists = true;
}

void Metrics::RecordRequest(RequestKind kind, Code code, Micros took) {
  const auto row = static_cast<std::size_t>(kind);
  auto& count = request_counts_.at(row).at(static_cast<std::size_t>(code));
  count.store(count.load(std::memory_order_relaxed) + 1, std::memory_order_relaxed);
  request_times_.at(row).Record(took);
}

Micros Metrics::TimeSinceTurn() const {
  const Micros last_turn = last_turn_;
  return std::max(system::MonotonicNow(), last_turn) - last_turn;
}

bool Metrics::IsStalled() const { return TimeSinceTurn() >= api::kLoopStallTimeout; }

double Metrics::Get(Metric metric) const {
  return IsZeroWhileStalled(metric) && IsStalled()
             ? 0
             : values_.at(static_cast<std::size_t>(metric)).load();
}

std::string Metrics::Text() const {
  const bool is_stalled = IsStalled();
  text::PrometheusWriter out;
  out.Add("cairn_build_info", "Versions of the protocol and of the block format.", kGauge, 1,
          {{"protocol", std::to_string(net::kWireVersion)},
           {"block_format", std::to_string(chain::kBlockVersion)}});
  out.Add("cairn_loop_stalled_seconds",
          "Time since its loop last ended a turn: it grows while a sync hangs.", kGauge,
          static_cast<double>(TimeSinceTurn()) * 1e-6);
  for (const MetricRow& row : kMetricRows) {
    const double value = Get(row.metric);
    if (row.label.name.empty()) {
      out.Add(row.name, row.help, row.type, value);
    } else {
      out.Add(row.name, row.help, row.type, value, {row.label});
    }
  }
  for (std::size_t i = 0; i < kPeerMetrics.size(); ++i) {
    for (NodeId peer = 1; peer <= kMaxNodes; ++peer) {
      if (peers_.at(peer).exists) {
        out.Add(kPeerMetrics.at(i).name, kPeerMetrics.at(i).help, kPeerMetrics.at(i).type,
                is_stalled && i == kPeerUp ? 0 : peers_.at(peer).values.at(i).load(),
                {{"peer", std::to_string(peer)}});
      }
    }
  }
  for (std::size_t kind = 0; kind < kRequestKinds; ++kind) {
    for (std::size_t code = 0; code < kCodes; ++code) {
      if (const std::uint64_t count = request_counts_.at(kind).at(code); count > 0 || code == 0) {
        out.Add("cairn_requests_total", "Requests of its clients that were answered.", kCounter,
                static_cast<double>(count),
                {{"operation", kRequestKindNames.at(kind)},
                 {"result", CodeName(static_cast<Code>(code))}});
      }
    }
  }
  for (std::size_t kind = 0; kind < kRequestKinds; ++kind) {
    out.Add("cairn_request_seconds", "Time from a request to its answer, in this node.",
            request_times_.at(kind), {{"operation", kRequestKindNames.at(kind)}});
  }
  out.Add("cairn_sync_seconds", "Time until a commit was durable.", sync_times_);
  out.Add("cairn_block_requests", "Requests in the blocks that it has stored.", block_requests_);
  out.Add("cairn_block_bytes", "Bytes of the blocks that it has stored.", block_bytes_);
  out.Add("cairn_turn_seconds", "Processor time of the turns of its loop.", turn_times_);
  out.Add("cairn_quarantined", "Damaged or replaced data that its directory keeps.", kGauge,
          static_cast<double>(CountQuarantined(directory_)));
  out.Add("cairn_background_errors_total", "Flushes and compactions of RocksDB that failed.",
          kCounter, static_cast<double>(storage::BackgroundErrorCount()));
  out.Add("process_cpu_seconds_total", "Processor time of the process.", kCounter, CpuSeconds());
  out.Add("process_resident_memory_bytes", "Resident memory of the process.", kGauge,
          ResidentBytes());
  return out.Take();
}

}  // namespace cairn::node
