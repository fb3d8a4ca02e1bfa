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

class News {
 public:
  using Say = std::function<void(const std::string& line)>;
  explicit News(Say say) : limiter_(std::move(say)) {}

  /// The replica's state at one tick.
  struct Facts {
    const api::ReplicaStatus& status;
    const replica::Leadership& leadership;
    const std::map<NodeId, Slot>& fetched;  ///< Blocks received from each peer.
    const Incarnations& who;                ///< From the chain, as of the applied slot.
    Incarnations confirmed = {};            ///< See Replica::ConfirmedVoters.
    bool is_recovering = false;             ///< RecoveryReport logs the missed blocks, too.
  };
  /// Logs what has changed since the last call. Call it often. `now` is monotonic.
  void Look(const Facts& facts, Micros now);

 private:
  struct Return {
    Slot from = 0;
    Slot goal = 0;
    Micros began = 0;
    Micros said_at = 0;  // 0 until the first log line.
    Slot said = 0;       // The tip at the last log line.
  };
  void LookAtLead(const Facts& facts);
  void LookAtDistance(const Facts& facts, Micros now);
  void TellOfReturn(const Facts& facts, Micros now);
  void LookAtInstall(const api::ReplicaStatus& status, Micros now);
  void LookAtHoles(const Facts& facts);
  void LookAtWho(const Facts& facts);
  void Tell(const std::string& line) { limiter_.Warn(line); }

  net::WarnLimiter limiter_;
  Ballot led_;            // The ballot in which this node last became leader.
  bool leading_ = false;  // As of the last Poll.
  // When the node lost its leader, and its tip and fetch counts at that time.
  std::optional<Micros> away_since_;
  bool began_ = false;
  Slot away_tip_ = 0;
  std::map<NodeId, Slot> fetched_;
  std::optional<Return> return_;
  Slot lost_ = 0;
  Slot installs_ = 0;  // The checkpoint in the last log line about an install.
  Micros install_said_at_ = 0;
  Incarnations who_;
  std::set<NodeId> rejoining_;  // Readmitted by the chain, but not yet logged.
};

}  // namespace cairn::node
