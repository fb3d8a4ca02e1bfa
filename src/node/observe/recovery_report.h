#pragma once
// Explains a restart in four log lines: what the disk held, what was replayed, which decisions were
// missed, and that the node votes again. A node with a new directory logs them only if the chain
// shows that it had another one before. The report only observes the replica.

#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "core/replica/replica.h"
#include "node/durable_state.h"

namespace cairn::node {

class RecoveryReport {
 public:
  /// The pointers are not owned. `durable` must still have its recovered blocks. All times are on
  /// the replica's clock.
  RecoveryReport(const replica::Replica* replica, const DurableState* durable, Micros now);

  /// Call it after the replica has handled the message.
  void OnMessage(const replica::Inbound& inbound);
  /// Logs the steps that have completed since the last call.
  void Poll(const api::ReplicaStatus& status, Micros now);
  /// Returns true from a restart until the last of the four lines is logged.
  [[nodiscard]] bool is_running() const { return is_restart_ && step_ != Step::kDone; }

 private:
  enum class Step : std::uint8_t { kDisk, kMissed, kVote, kDone };
  /// The leader's log when this node first heard from it.
  struct Goal {
    Slot decided = 0;
    Slot tip = 0;
    Micros heard_at = 0;
  };
  void FollowLog();
  [[nodiscard]] std::optional<Goal> FindGoal(const api::ReplicaStatus& status, Micros now) const;
  void LogMissed(Slot last) const;

  const replica::Replica& replica_;
  const DurableState& durable_;
  const Micros start_time_;
  Step step_ = Step::kDisk;
  bool is_restart_;
  bool was_learner_ = false;
  bool logged_wait_ = false;
  bool logged_install_ = false;
  Slot confirmed_slot_;         // The blocks found on disk up to this slot are decided.
  std::deque<Hash> undecided_;  // The blocks found on disk after that slot.
  std::optional<Goal> goal_;
  std::map<NodeId, std::pair<Slot, Slot>> received_slots_;  // The range of slots from each peer.
};

}  // namespace cairn::node
