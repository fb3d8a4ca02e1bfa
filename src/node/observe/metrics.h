#pragma once
// A node's Prometheus metrics; metrics.cc lists their names. The event loop writes, and any thread
// may read at any time. Each value is an atomic with a single writer, so there are no locks.

#include <array>
#include <atomic>
#include <cstdint>
#include <string>

#include "api/status_report.h"
#include "base/common/status.h"
#include "base/common/types.h"
#include "base/text/prometheus.h"
#include "core/engine/clients.h"

namespace cairn::node {

/// The metrics that have a single value. Each has a row in the table in metrics.cc.
enum class Metric : std::uint8_t {
  kIsLeader,
  kHasQuorum,
  kReady,
  kBallotRound,
  kClusterVersion,
  kSupportedVersion,
  kVoters,
  kLearners,
  kJoining,
  kChangeOpen,
  kRemoved,
  kTipSlot,
  kDecidedSlot,
  kAppliedSlot,
  kBehindSlots,
  kLostSlots,
  kRestoredBlocks,
  kRevision,
  kElectionsWon,
  kLeaderChanges,
  kOpenRequests,
  kSessions,
  kLeases,
  kWatches,
  kWatchesBehind,
  kReceivedFromPeers,
  kReceivedFromClients,
  kSentToPeers,
  kSentToClients,
  kPeerConnections,
  kClientConnections,
  kDenied,
  kDroppedFromPeers,
  kDroppedFromClients,
  kUnsentToPeers,
  kUnsentToClients,
  kClockSkew,
  kDiskFree,
  kDiskFull,
  kFilesLost,
  kLedgerBytes,
  kStateBytes,
  kVersionsBytes,
  kHistoryBytes,
  kCheckpointsBytes,
  kLedgerLevelZero,
  kStateLevelZero,
  kVersionsLevelZero,
  kLiveBytes,
  kRetainsAll,
  kBaseSlot,
  kPendingSlot,
  kAgreedSlot,
  kCheckpoints,
  kCheckpointFailures,
  kCheckpointSeconds,
  kPruningWaitSeconds,
  kStateDiffered,
  kComparisonAge,
  kStateMismatches,
  kInstallParts,
  kInstallFetchedParts,
  kLostParts,
  kProofsLost,
  kProofMismatches,
  kProofKeyChanges,
  kBackupAge,
  kBackupSlot,
  kCertificateExpiry,
  kAuthorityExpiry,
  kCertificateRejected,
  kScrubPasses,
  kScrubVerified,
  kScrubBlocks,
  kScrubTime,
  kBackpressure,
  kLongestTurn,
  kLast = kLongestTurn,
};

using RequestKind = engine::RequestKind;

class Metrics {
 public:
  /// `directory` is the node's data directory, in which quarantined entries are counted.
  explicit Metrics(std::string directory);

  // Only the event loop may call the methods that change values.
  void Set(Metric metric, auto value) {
    values_.at(static_cast<std::size_t>(metric))
        .store(static_cast<double>(value), std::memory_order_relaxed);
  }
  void Add(Metric metric, double amount = 1) {
    auto& value = values_.at(static_cast<std::size_t>(metric));
    value.store(value.load(std::memory_order_relaxed) + amount, std::memory_order_relaxed);
  }
  /// Sets the metrics that the report contains, and drops the series of peers that it lacks.
  void Set(const api::StatusReport& report);
  struct PeerStats {
    bool up = false;
    Slot behind = 0;        ///< Decided blocks that the peer lacks.
    Micros round_trip = 0;  ///< 0 if not measured.
    Slot fetched = 0;       ///< Blocks fetched from the peer since this process started.
  };
  void Set(NodeId peer, const PeerStats& stats);
  /// Counts won elections and leader changes. `won` is the last ballot that this node has won.
  void CountElections(const Ballot& won, NodeId leader);
  void RecordRequest(RequestKind kind, Code code, Micros took);
  void RecordSync(Micros took) { sync_times_.Record(took); }
  void RecordBlock(std::size_t requests, std::size_t bytes) {
    block_requests_.Record(requests);
    block_bytes_.Record(bytes);
  }
  /// Records the end of a turn. `took` is CPU time.
  void RecordTurn(Micros took);

  /// Returns all metrics in Prometheus' text format 0.0.4. While the loop is stalled
  /// (api/readiness.h), the node is reported as not leading, not ready and connected to no peer.
  [[nodiscard]] std::string Text() const;
  /// Returns the value that Text would show.
  [[nodiscard]] double Get(Metric metric) const;
  [[nodiscard]] bool IsStalled() const;
  [[nodiscard]] std::uint64_t request_count(RequestKind kind, Code code) const {
    return request_counts_.at(static_cast<std::size_t>(kind)).at(static_cast<std::size_t>(code));
  }
  [[nodiscard]] const text::Histogram& sync_times() const { return sync_times_; }

 private:
  static constexpr std::size_t kRequestKinds = static_cast<std::size_t>(RequestKind::kLast) + 1;
  static constexpr std::size_t kCodes = static_cast<std::size_t>(Code::kLast) + 1;
  static constexpr std::uint64_t kFirstBucketMicros = 16;

  [[nodiscard]] Micros TimeSinceTurn() const;

  std::string directory_;
  std::atomic<Micros> last_turn_;
  Ballot last_won_;
  NodeId last_leader_ = 0;
  std::array<std::atomic<double>, static_cast<std::size_t>(Metric::kLast) + 1> values_{};
  struct PeerRow {
    std::atomic<bool> exists = false;
    std::array<std::atomic<double>, 5> values{};  // In the order of kPeerMetrics.
  };
  std::array<PeerRow, kMaxNodes + 1> peers_{};
  std::array<std::array<std::atomic<std::uint64_t>, kCodes>, kRequestKinds> request_counts_{};
  std::array<text::Histogram, kRequestKinds> request_times_{{{kFirstBucketMicros, kSecond},
                                                             {kFirstBucketMicros, kSecond},
                                                             {kFirstBucketMicros, kSecond}}};
  text::Histogram sync_times_{kFirstBucketMicros, kSecond};
  text::Histogram turn_times_{kFirstBucketMicros, kSecond};
  text::Histogram block_requests_{1, 1};
  text::Histogram block_bytes_{64, 1};
};

}  // namespace cairn::node
