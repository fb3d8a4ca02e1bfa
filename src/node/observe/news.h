#pragma once
// Logs what an operator wants to know about a running node: how it became leader and why it stopped
// leading, how far behind it is when it comes back and when it has caught up, which nodes were
// readmitted, how far an install is, and that lost blocks are back. It compares the replica's status from one tick to the
// next. Each piece of news is one line.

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

  /// The node's status, and what happened to it in this life.
  struct Facts {
    const api::ReplicaStatus& status;
    const replica::Leadership& leadership;
    const std::map<NodeId, Slot>& fetched;  ///< Number of blocks that each other node has sent.
    const Incarnations& who;                ///< As the chain says, up to the applied slot.
    Incarnations confirmed = {};            ///< See Replica::ConfirmedVoters.
    bool is_recovering = false;             ///< RecoveryReport logs the missed blocks, too.
  };
  /// Call it often. `now` is monotonic.
  void Look(const Facts& facts, Micros now);

 private:
  /// The node is catching up with the others.
  struct Return {
    Slot from = 0;
    Slot goal = 0;
    Micros began = 0;
    Micros said_at = 0;  // 0: not yet
    Slot said = 0;       // the tip at that time
  };
  void LookAtLead(const Facts& facts);
  void LookAtDistance(const Facts& facts, Micros now);
  void TellOfReturn(const Facts& facts, Micros now);
  void LookAtInstall(const api::ReplicaStatus& status, Micros now);
  void LookAtHoles(const Facts& facts);
  void LookAtWho(const Facts& facts);
  void Tell(const std::string& line) { limiter_.Warn(line); }

  net::WarnLimiter limiter_;
  Ballot led_;            // the ballot in which it last became leader
  bool leading_ = false;  // at the last call
  // Without a leader: since when, with which tip, and what had been fetched by then.
  std::optional<Micros> away_since_;
  bool began_ = false;
  Slot away_tip_ = 0;
  std::map<NodeId, Slot> fetched_;
  std::optional<Return> return_;
  Slot lost_ = 0;
  Slot installs_ = 0;           // the checkpoint of the last line about an install,
  Micros install_said_at_ = 0;  // and when that was said
  Incarnations who_;
  std::set<NodeId> rejoining_;  // readmitted by the chain, and not yet logged
};

}  // namespace cairn::node
