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

struct Row {
  Figure figure;
  const char* type;
  const char* name;
  const char* help;
  text::Label label = {};  ///< Rows with the same name must be adjacent.
};

constexpr auto kRows = std::to_array<Row>({
    {Figure::kIsLeader, kGauge, "cairn_is_leader", "Whether this node leads."},
    {Figure::kHasQuorum, kGauge, "cairn_has_quorum",
     "Whether this node leads or hears a leader with a majority."},
    {Figure::kReady, kGauge, "cairn_ready", "Whether /readyz answers ok."},
    {Figure::kBallotRound, kGauge, "cairn_ballot_round",
     "Round of the ballot of its leader: it grows with every election."},
    {Figure::kClusterVersion, kGauge, "cairn_cluster_version",
     "Cluster version that it has applied."},
    {Figure::kSpokenVersion, kGauge, "cairn_spoken_cluster_version",
     "Greatest cluster version that this node supports."},
    {Figure::kVoters,
     kGauge,
     "cairn_members",
     "Members of the cluster, by its decided blocks.",
     {"role", "voter"}},
    {Figure::kLearners, kGauge, "cairn_members", "", {"role", "learner"}},
    {Figure::kJoining, kGauge, "cairn_members", "", {"role", "joining"}},
    {Figure::kChangeOpen, kGauge, "cairn_member_change_open",
     "Whether a change of voters is not done yet."},
    {Figure::kRemoved, kGauge, "cairn_is_removed",
     "Whether this node was removed from the cluster."},
    {Figure::kTipSlot, kGauge, "cairn_tip_slot", "Slot of the newest block of its log."},
    {Figure::kDecidedSlot, kGauge, "cairn_decided_slot", "Newest slot that it knows as decided."},
    {Figure::kAppliedSlot, kGauge, "cairn_applied_slot", "Slot up to which its state is applied."},
    {Figure::kBehindSlots, kGauge, "cairn_behind_slots",
     "Decided blocks that it has heard of and not yet applied."},
    {Figure::kLostSlots, kGauge, "cairn_lost_slots",
     "Decided blocks that its disk has lost and that it fetches again."},
    {Figure::kRestoredBlocks, kCounter, "cairn_restored_blocks_total",
     "Blocks that its disk had lost and that it has fetched again."},
    {Figure::kRevision, kGauge, "cairn_revision", "Revision of its store."},
    {Figure::kElectionsWon, kCounter, "cairn_elections_won_total",
     "Elections that this node has won."},
    {Figure::kLeaderChanges, kCounter, "cairn_leader_changes_total",
     "Changes of the leader that it follows."},
    {Figure::kOpenRequests, kGauge, "cairn_open_requests",
     "Requests of its clients that wait for an answer."},
    {Figure::kSessions, kGauge, "cairn_sessions", "Client sessions that its state remembers."},
    {Figure::kLeases, kGauge, "cairn_leases", "Leases in its store."},
    {Figure::kWatches, kGauge, "cairn_watches", "Watches that wait for a change."},
    {Figure::kWatchesBehind, kGauge, "cairn_watches_behind_slots",
     "Applied blocks whose changes the watches have not yet been told."},
    {Figure::kPeerConnections,
     kGauge,
     "cairn_connections",
     "Connections that are open: of other nodes, and of clients (HTTP included).",
     {"port", "peer"}},
    {Figure::kClientConnections, kGauge, "cairn_connections", "", {"port", "client"}},
    {Figure::kReceivedFromPeers,
     kCounter,
     "cairn_received_bytes_total",
     "Bytes that were received.",
     {"port", "peer"}},
    {Figure::kReceivedFromClients, kCounter, "cairn_received_bytes_total", "", {"port", "client"}},
    {Figure::kSentToPeers,
     kCounter,
     "cairn_sent_bytes_total",
     "Bytes that were sent.",
     {"port", "peer"}},
    {Figure::kSentToClients, kCounter, "cairn_sent_bytes_total", "", {"port", "client"}},
    {Figure::kDenied, kCounter, "cairn_denied_calls_total",
     "Calls that the key of their client does not allow."},
    {Figure::kDroppedFromPeers,
     kCounter,
     "cairn_dropped_messages_total",
     "Messages that were invalid, or not meant for this node.",
     {"port", "peer"}},
    {Figure::kDroppedFromClients, kCounter, "cairn_dropped_messages_total", "", {"port", "client"}},
    {Figure::kUnsentToPeers,
     kCounter,
     "cairn_unsent_messages_total",
     "Messages that were dropped because the receiver is gone or too slow.",
     {"port", "peer"}},
    {Figure::kUnsentToClients, kCounter, "cairn_unsent_messages_total", "", {"port", "client"}},
    {Figure::kClockSkew, kGauge, "cairn_clock_skew_seconds",
     "How far this node's clock is ahead of the majority's; negative if it is behind."},
    {Figure::kDiskFree, kGauge, "cairn_disk_free_bytes",
     "Free space on the disk of the data directory."},
    {Figure::kDiskFull, kGauge, "cairn_disk_full",
     "Whether the disk is full: the node takes no new blocks."},
    {Figure::kLedgerBytes,
     kGauge,
     "cairn_disk_used_bytes",
     "Space that a part of its data directory takes.",
     {"part", "ledger"}},
    {Figure::kStateBytes, kGauge, "cairn_disk_used_bytes", "", {"part", "state"}},
    {Figure::kVersionsBytes, kGauge, "cairn_disk_used_bytes", "", {"part", "versions"}},
    {Figure::kHistoryBytes, kGauge, "cairn_disk_used_bytes", "", {"part", "history"}},
    {Figure::kCheckpointsBytes, kGauge, "cairn_disk_used_bytes", "", {"part", "checkpoints"}},
    {Figure::kLedgerLevelZero,
     kGauge,
     "cairn_level0_tables",
     "Tables of RocksDB that wait for their first compaction.",
     {"part", "ledger"}},
    {Figure::kStateLevelZero, kGauge, "cairn_level0_tables", "", {"part", "state"}},
    {Figure::kVersionsLevelZero, kGauge, "cairn_level0_tables", "", {"part", "versions"}},
    {Figure::kLiveBytes, kGauge, "cairn_live_bytes",
     "About the size of a checkpoint of its present state."},
    {Figure::kRetainsAll, kGauge, "cairn_retains_all", "Whether the policy keeps all blocks."},
    {Figure::kBaseSlot, kGauge, "cairn_base_slot",
     "Slot below which it has pruned its blocks; 0: it has all."},
    {Figure::kPendingSlot, kGauge, "cairn_checkpoint_pending_slot",
     "Slot of the checkpoint that waits to be agreed; 0: none does."},
    {Figure::kAgreedSlot, kGauge, "cairn_checkpoint_agreed_slot",
     "Slot of the newest checkpoint whose digest the chain records; 0: none."},
    {Figure::kCheckpoints, kCounter, "cairn_checkpoints_total", "Checkpoints that it has written."},
    {Figure::kCheckpointFailures, kCounter, "cairn_checkpoint_failures_total",
     "Checkpoints that it could not write."},
    {Figure::kCheckpointSeconds, kGauge, "cairn_checkpoint_seconds",
     "Time that its last checkpoint took."},
    {Figure::kPruningWaits, kGauge, "cairn_pruning_waits_seconds",
     "Time for which its base has stayed below the agreed checkpoint."},
    {Figure::kStateDiffered, kGauge, "cairn_state_differed",
     "Whether its quarantine has a checkpoint whose digest was not the quorum's."},
    {Figure::kComparisonAge, kGauge, "cairn_state_comparison_age_seconds",
     "Time since a majority last confirmed its whole state, or else since its start."},
    {Figure::kStateMismatches, kCounter, "cairn_state_mismatches_total",
     "Times that it has found another state at a peer."},
    {Figure::kInstallParts, kGauge, "cairn_install_parts",
     "Parts of the checkpoint that it fetches; 0: it fetches none."},
    {Figure::kInstallFetchedParts, kGauge, "cairn_install_fetched_parts",
     "Parts of that checkpoint that have arrived."},
    {Figure::kLostParts, kGauge, "cairn_lost_parts",
     "Parts of its base that are damaged and that it fetches again."},
    {Figure::kProofsLost, kGauge, "cairn_proofs_lost",
     "Whether the cluster serves, and too few nodes have keys that verifiers know."},
    {Figure::kProofMismatches, kCounter, "cairn_proof_mismatches_total",
     "Answers for this node's proofs that differed from those of the other nodes."},
    {Figure::kProofKeyChanges, kGauge, "cairn_proof_key_changes",
     "Changes of signing keys that each new proof contains."},
    {Figure::kBackupAge, kGauge, "cairn_backup_age_seconds",
     "Time since the last backup, or else since the cluster formed; 0: not known."},
    {Figure::kBackupSlot, kGauge, "cairn_backup_slot",
     "Last slot of that backup; 0: there was none."},
    {Figure::kCertificateExpiry,
     kGauge,
     "cairn_certificate_expiry_timestamp_seconds",
     "When the first certificate of a file in use expires; 0: there is none.",
     {"file", "http_cert"}},
    {Figure::kAuthorityExpiry,
     kGauge,
     "cairn_certificate_expiry_timestamp_seconds",
     "",
     {"file", "http_client_ca"}},
    {Figure::kCertificateRejected, kGauge, "cairn_certificate_rejected",
     "Whether the node can't use the TLS files that are on its disk."},
    {Figure::kScrubPasses, kCounter, "cairn_scrub_passes_total",
     "Times that all blocks and the state were read and verified."},
    {Figure::kScrubVerified, kGauge, "cairn_scrub_verified_blocks",
     "Blocks that the current pass has verified."},
    {Figure::kScrubBlocks, kGauge, "cairn_scrub_blocks",
     "Blocks that the current pass has to verify."},
    {Figure::kScrubTime, kGauge, "cairn_scrub_last_pass_timestamp_seconds",
     "When the last pass ended; 0: none has."},
    {Figure::kBackpressure, kCounter, "cairn_backpressure_seconds_total",
     "Time for which blocks were held up until RocksDB had written a table file."},
    {Figure::kLongestTurn, kGauge, "cairn_longest_turn_seconds",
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

constexpr std::array kAskedNames = {"write", "read", "lease"};

bool NeedsTheLoop(Figure figure) {
  return figure == Figure::kIsLeader || figure == Figure::kHasQuorum || figure == Figure::kReady;
}

std::size_t QuarantinedIn(const std::string& directory) {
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

double ProcessorSeconds() {
  rusage usage{};
  ::getrusage(RUSAGE_SELF, &usage);
  return static_cast<double>(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) +
         static_cast<double>(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec) * 1e-6;
}

}  // namespace

Metrics::Metrics(std::string directory)
    : directory_(std::move(directory)), turned_at_(system::MonotonicNow()) {}

void Metrics::CountElections(const Ballot& won, NodeId leader) {
  if (won != won_) {
    won_ = won;
    Add(Figure::kElectionsWon);
  }
  if (leader != 0 && leader != last_leader_) {
    Add(Figure::kLeaderChanges, last_leader_ == 0 ? 0 : 1);
    last_leader_ = leader;
  }
}

void Metrics::Turned(Micros took) {
  turns_.Note(took);
  turned_at_.store(system::MonotonicNow(), std::memory_order_relaxed);
}

void Metrics::Set(const api::StatusReport& report) {
  const api::ReplicaStatus& status = report.replica;
  Set(Figure::kIsLeader, status.role == api::NodeRole::kLeader);
  Set(Figure::kHasQuorum, status.quorum);
  Set(Figure::kReady, api::WhyNotReady(report).empty());
  Set(Figure::kBallotRound, status.ballot.round);
  Set(Figure::kClusterVersion, status.version);
  Set(Figure::kSpokenVersion, status.speaks);
  const Members& members = report.members.table;
  Set(Figure::kVoters, members.CountVoters());
  Set(Figure::kLearners, std::ranges::count(members.all, MemberRole::kLearner, &Member::role));
  Set(Figure::kJoining, std::ranges::count(members.all, MemberRole::kJoining, &Member::role));
  // A removed node may never learn that its removal is done.
  Set(Figure::kChangeOpen, members.open && status.removed == 0);
  Set(Figure::kRemoved, status.removed != 0);
  Set(Figure::kTipSlot, status.tip);
  Set(Figure::kDecidedSlot, status.decided);
  Set(Figure::kAppliedSlot, status.applied);
  Set(Figure::kBehindSlots, status.goal - std::min(status.goal, status.applied));
  Set(Figure::kLostSlots, status.lost);
  Set(Figure::kSessions, report.sessions);
  Set(Figure::kBackupAge, report.backup_age ? std::max<std::uint64_t>(*report.backup_age, 1) : 0);
  Set(Figure::kBackupSlot, report.backup_slot);
  Set(Figure::kDiskFull, status.full);
  Set(Figure::kLedgerBytes, report.disk.ledger);
  Set(Figure::kStateBytes, report.disk.state);
  Set(Figure::kVersionsBytes, report.disk.versions);
  Set(Figure::kHistoryBytes, report.disk.history);
  Set(Figure::kCheckpointsBytes, report.disk.checkpoints);
  Set(Figure::kLiveBytes, report.disk.live);
  Set(Figure::kRetainsAll, status.policy.kind == RetentionPolicy::Kind::kAll);
  Set(Figure::kBaseSlot, status.base);
  Set(Figure::kPendingSlot, status.pending);
  Set(Figure::kAgreedSlot, status.agreed);
  Set(Figure::kStateDiffered, report.differed != 0);
  Set(Figure::kComparisonAge, report.comparison.age);
  Set(Figure::kStateMismatches, report.comparison.differences);
  Set(Figure::kInstallParts, status.parts);
  Set(Figure::kInstallFetchedParts, status.parts_here);
  Set(Figure::kLostParts, status.lost_parts);
  const std::set<NodeId> stuck = status.stuck.Peers();
  for (NodeId peer = 1; peer <= kMaxNodes; ++peer) {
    peers_.at(peer).values[kPeerStuck] = stuck.contains(peer) ? 1 : 0;
    if (std::ranges::count(report.links, peer, &api::LinkStatus::peer) == 0) {
      peers_.at(peer).exists = false;
    }
  }
}

void Metrics::Set(NodeId peer, const Peer& known) {
  PeerRow& row = peers_.at(peer);
  row.values[kPeerUp] = known.up ? 1 : 0;
  row.values[1] = static_cast<double>(known.behind);
  row.values[2] = static_cast<double>(known.round_trip) * 1e-6;
  row.values[3] = static_cast<double>(known.fetched);
  row.exists = true;
}

void Metrics::Answered(Asked what, Code code, Micros took) {
  const auto row = static_cast<std::size_t>(what);
  auto& count = answers_.at(row).at(static_cast<std::size_t>(code));
  count.store(count.load(std::memory_order_relaxed) + 1, std::memory_order_relaxed);
  request_.at(row).Note(took);
}

Micros Metrics::Stalled() const {
  const Micros turned_at = turned_at_;
  return std::max(system::MonotonicNow(), turned_at) - turned_at;
}

bool Metrics::Hangs() const { return Stalled() >= api::kLoopHangs; }

double Metrics::Get(Figure figure) const {
  return NeedsTheLoop(figure) && Hangs() ? 0 : figures_.at(static_cast<std::size_t>(figure)).load();
}

std::string Metrics::Text() const {
  const bool hangs = Hangs();
  text::Exposition all;
  all.Add("cairn_build_info", "Versions of the protocol and of the block format.", kGauge, 1,
          {{"protocol", std::to_string(net::kWireVersion)},
           {"block_format", std::to_string(chain::kBlockVersion)}});
  all.Add("cairn_loop_stalled_seconds",
          "Time since its loop last ended a turn: it grows while a sync hangs.", kGauge,
          static_cast<double>(Stalled()) * 1e-6);
  for (const Row& row : kRows) {
    const double value = Get(row.figure);
    if (row.label.name.empty()) {
      all.Add(row.name, row.help, row.type, value);
    } else {
      all.Add(row.name, row.help, row.type, value, {row.label});
    }
  }
  for (std::size_t i = 0; i < kPeerMetrics.size(); ++i) {
    for (NodeId peer = 1; peer <= kMaxNodes; ++peer) {
      if (peers_.at(peer).exists) {
        all.Add(kPeerMetrics.at(i).name, kPeerMetrics.at(i).help, kPeerMetrics.at(i).type,
                hangs && i == kPeerUp ? 0 : peers_.at(peer).values.at(i).load(),
                {{"peer", std::to_string(peer)}});
      }
    }
  }
  for (std::size_t what = 0; what < kAsked; ++what) {
    for (std::size_t code = 0; code < kCodes; ++code) {
      if (const std::uint64_t count = answers_.at(what).at(code); count > 0 || code == 0) {
        all.Add(
            "cairn_requests_total", "Requests of its clients that were answered.", kCounter,
            static_cast<double>(count),
            {{"operation", kAskedNames.at(what)}, {"result", CodeName(static_cast<Code>(code))}});
      }
    }
  }
  for (std::size_t what = 0; what < kAsked; ++what) {
    all.Add("cairn_request_seconds", "Time from a request to its answer, in this node.",
            request_.at(what), {{"operation", kAskedNames.at(what)}});
  }
  all.Add("cairn_sync_seconds", "Time until a commit was durable.", sync_);
  all.Add("cairn_block_requests", "Requests in the blocks that it has stored.", block_requests_);
  all.Add("cairn_block_bytes", "Bytes of the blocks that it has stored.", block_bytes_);
  all.Add("cairn_turn_seconds", "Processor time of the turns of its loop.", turns_);
  all.Add("cairn_quarantined", "Damaged or replaced data that its directory keeps.", kGauge,
          static_cast<double>(QuarantinedIn(directory_)));
  all.Add("cairn_background_errors_total", "Flushes and compactions of RocksDB that failed.",
          kCounter, static_cast<double>(storage::BackgroundErrorCount()));
  all.Add("process_cpu_seconds_total", "Processor time of the process.", kCounter,
          ProcessorSeconds());
  all.Add("process_resident_memory_bytes", "Resident memory of the process.", kGauge,
          ResidentBytes());
  return all.Take();
}

}  // namespace cairn::node
