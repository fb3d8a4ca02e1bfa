#pragma once
// Polls the nodes' status reports until given conditions hold, for `cairn wait` and `cairn dev`.

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "client/client.h"

namespace cairn::health {

/// All conditions must hold in the same round of reports.
struct WaitConditions {
  /// A node reports that it leads, and a majority of the voters answer and follow it.
  bool leader = false;
  NodeId old_leader = 0;   ///< A majority follows a leader other than this node; 0 disables this.
  bool no_leader = false;  ///< No node reports that it leads.
  std::vector<NodeId> up = {};
  /// These nodes do not answer, and no reachable node has a live link to them.
  std::vector<NodeId> down = {};
  /// These nodes have applied the tip that the leader had when first seen; reachable under load.
  std::vector<NodeId> caught_up = {};
  /// These nodes have caught up, and vote with their current data directory.
  std::vector<NodeId> readmitted = {};
  /// All members except `down` have applied the leader's tip, and none waits to regain its vote.
  bool same_tip = false;
  bool has_cluster_key = false;

  [[nodiscard]] bool NeedsLeader() const {
    return leader || old_leader != 0 || same_tip || has_cluster_key || !caught_up.empty() ||
           !readmitted.empty();
  }
  [[nodiscard]] bool IsEmpty() const {
    return !NeedsLeader() && !no_leader && up.empty() && down.empty();
  }
};

struct WaitOutcome {
  /// After a timeout, kUnavailable if no leader has a majority and kConditionFailed otherwise; the
  /// message lists the unmet conditions. If a node rejects this client, that error. A lasting
  /// obstacle ends the wait early: kFull if there is no leader, and kConditionFailed otherwise.
  Status status = {};
  std::optional<api::ReplicaStatus> leader = std::nullopt;
};

/// Polls the nodes, at least once, until the conditions hold. An error from `on_poll` ends the
/// wait. Overrides the client's timeout during the call.
[[nodiscard]] WaitOutcome WaitForConditions(client::Client* client,
                                            const WaitConditions& conditions, Micros timeout,
                                            const std::function<Status()>& on_poll = nullptr);

}  // namespace cairn::health
