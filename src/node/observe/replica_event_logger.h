#pragma once
// Logs the replica's events for operators, one line each: gaining and losing leadership, falling
// behind and catching up, the progress of a checkpoint install, the repair of lost blocks, and
// nodes that regain their vote. It detects them by comparing the status between ticks.

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "api/status_report.h"
#include "base/common/roster.h"
#include "core/replica/leadership.h"
#include "net/wire/warn_limiter.h"

namespace cairn::node {

class ReplicaEventLogger {
 public:
  using LogFunction = std::function<void(const std::string& line)>;
  explicit ReplicaEventLogger(LogFunction log) : limiter_(std::move(log)) {}

  /// The replica's state at one tick.
  struct Observation {
    const api::ReplicaStatus& status;
    const replica::Leadership& leadership;
    const std::map<NodeId, Slot>& fetched;  ///< Blocks received from each peer.
    const Incarnations& incarnations;       ///< From the chain, as of the applied slot.
    Incarnations confirmed = {};            ///< See Replica::ConfirmedVoters.
    bool is_recovering = false;             ///< RecoveryReport logs the missed blocks, too.
  };
  /// Logs what has changed since the last call. Call it often. `now` is monotonic.
  void Poll(const Observation& current, Micros now);

 private:
  struct CatchUp {
    Slot from = 0;
    Slot goal = 0;
    Micros began = 0;
    Micros logged_at = 0;  // 0 until the first log line.
    Slot logged_tip = 0;   // The tip at the last log line.
  };
  void LogLeadership(const Observation& current);
  void DetectCatchUp(const Observation& current, Micros now);
  void LogCatchUp(const Observation& current, Micros now);
  void LogInstall(const api::ReplicaStatus& status, Micros now);
  void LogRepairedBlocks(const Observation& current);
  void LogReadmissions(const Observation& current);
  void Log(const std::string& line) { limiter_.Warn(line); }

  net::WarnLimiter limiter_;
  Ballot last_ballot_;    // The ballot in which this node last became leader.
  bool leading_ = false;  // As of the last Poll.
  // When the node lost its leader, and its tip and fetch counts at that time.
  std::optional<Micros> leaderless_since_;
  bool has_polled_ = false;
  Slot leaderless_tip_ = 0;
  std::map<NodeId, Slot> fetched_;
  std::optional<CatchUp> catch_up_;
  Slot lost_blocks_ = 0;
  Slot install_slot_ = 0;  // The checkpoint in the last log line about an install.
  Micros install_logged_at_ = 0;
  Incarnations incarnations_;
  std::set<NodeId> rejoining_;  // Readmitted by the chain, but not yet logged.
};

}  // namespace cairn::node
