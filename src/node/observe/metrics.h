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
#include "base/text/exposition.h"
#include "core/engine/request_kind.h"

namespace cairn::node {

/// The metrics that have a single value. Each has a row in the table in metrics.cc.
enum class Figure : std::uint8_t {
  kIsLeader,
  kHasQuorum,
  kReady,
  kBallotRound,
  kClusterVersion,
  kSpokenVersion,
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
  kPruningWaits,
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

using Asked = engine::RequestKind;

class Metrics {
 public:
  /// `directory` is the node's data directory, in which quarantined entries are counted.
  explicit Metrics(std::string directory);

  // Only the event loop may call the methods that change values.
  void Set(Figure figure, auto value) {
    figures_.at(static_cast<std::size_t>(figure))
        .store(static_cast<double>(value), std::memory_order_relaxed);
  }
  void Add(Figure figure, double more = 1) {
    auto& value = figures_.at(static_cast<std::size_t>(figure));
    value.store(value.load(std::memory_order_relaxed) + more, std::memory_order_relaxed);
  }
  /// Sets the metrics that the report contains, and drops the series of peers that it lacks.
  void Set(const api::StatusReport& report);
  struct Peer {
    bool up = false;
    Slot behind = 0;        ///< Decided blocks that the peer lacks.
    Micros round_trip = 0;  ///< 0 if not measured.
    Slot fetched = 0;       ///< Blocks fetched from the peer since this process started.
  };
  void Set(NodeId peer, const Peer& known);
  /// Counts won elections and leader changes. `won` is the last ballot that this node has won.
  void CountElections(const Ballot& won, NodeId leader);
  void Answered(Asked what, Code code, Micros took);
  void Synced(Micros took) { sync_.Note(took); }
  void Stored(std::size_t requests, std::size_t bytes) {
    block_requests_.Note(requests);
    block_bytes_.Note(bytes);
  }
  /// Records the end of a turn. `took` is CPU time.
  void Turned(Micros took);

  /// Returns all metrics in Prometheus' text format 0.0.4. While the loop is stalled
  /// (api/readiness.h), the node is reported as not leading, not ready and connected to no peer.
  [[nodiscard]] std::string Text() const;
  /// Returns the value that Text would show.
  [[nodiscard]] double Get(Figure figure) const;
  [[nodiscard]] bool Hangs() const;
  [[nodiscard]] std::uint64_t answers(Asked what, Code code) const {
    return answers_.at(static_cast<std::size_t>(what)).at(static_cast<std::size_t>(code));
  }
  [[nodiscard]] const text::Distribution& syncs() const { return sync_; }

 private:
  static constexpr std::size_t kAsked = static_cast<std::size_t>(Asked::kLast) + 1;
  static constexpr std::size_t kCodes = static_cast<std::size_t>(Code::kLast) + 1;
  static constexpr std::uint64_t kFirstMicros = 16;

  [[nodiscard]] Micros Stalled() const;

  std::string directory_;
  std::atomic<Micros> turned_at_;
  Ballot won_;
  NodeId last_leader_ = 0;
  std::array<std::atomic<double>, static_cast<std::size_t>(Figure::kLast) + 1> figures_{};
  struct PeerRow {
    std::atomic<bool> exists = false;
    std::array<std::atomic<double>, 5> values{};  // In the order of kPeerMetrics.
  };
  std::array<PeerRow, kMaxNodes + 1> peers_{};
  std::array<std::array<std::atomic<std::uint64_t>, kCodes>, kAsked> answers_{};
  std::array<text::Distribution, kAsked> request_{
      {{kFirstMicros, kSecond}, {kFirstMicros, kSecond}, {kFirstMicros, kSecond}}};
  text::Distribution sync_{kFirstMicros, kSecond};
  text::Distribution turns_{kFirstMicros, kSecond};
  text::Distribution block_requests_{1, 1};
  text::Distribution block_bytes_{64, 1};
};

}  // namespace cairn::node
