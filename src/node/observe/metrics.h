#pragma once
// What a node measures of itself, for Prometheus. The loop writes, and any thread may read at any
// time: each number is an atomic with one writer, so nobody waits for anybody. Text renders all of
// them; metrics.cc has the table of names.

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

/// Metrics with a single value. The rows of the table are in this order.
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

/// What clients ask for, as far as it is measured.
using Asked = engine::RequestKind;

class Metrics {
 public:
  /// `directory`: the node's data directory, whose quarantine is counted.
  explicit Metrics(std::string directory);

  // The loop's.
  void Set(Figure figure, auto value) {
    figures_.at(static_cast<std::size_t>(figure))
        .store(static_cast<double>(value), std::memory_order_relaxed);
  }
  void Add(Figure figure, double more = 1) {
    auto& value = figures_.at(static_cast<std::size_t>(figure));
    value.store(value.load(std::memory_order_relaxed) + more, std::memory_order_relaxed);
  }
  /// Sets the figures that the report has, and drops the rows of peers to which it has no link.
  void Set(const api::StatusReport& report);
  /// What is known of another node.
  struct Peer {
    bool up = false;
    Slot behind = 0;        ///< Decided blocks that it lacks.
    Micros round_trip = 0;  ///< 0: not measured.
    Slot fetched = 0;       ///< Blocks that it has sent in this life.
  };
  void Set(NodeId peer, const Peer& known);
  /// Counts won elections and changes of the leader. `won` is the last ballot that this node has won.
  void CountElections(const Ballot& won, NodeId leader);
  /// A request was answered after this time.
  void Answered(Asked what, Code code, Micros took);
  void Synced(Micros took) { sync_.Note(took); }
  void Stored(std::size_t requests, std::size_t bytes) {
    block_requests_.Note(requests);
    block_bytes_.Note(bytes);
  }
  /// The loop has ended a turn, which took so much processor time.
  void Turned(Micros took);

  /// All metrics in Prometheus' text format, version 0.0.4. Any thread may call it. While the loop
  /// hangs (api/readiness.h), the node does not count as leader, ready, or in touch with anybody.
  [[nodiscard]] std::string Text() const;
  // Single values of that text.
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
    std::array<std::atomic<double>, 5> values{};  // in the order of the table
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
