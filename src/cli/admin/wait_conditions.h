#pragma once
// The conditions of `cairn wait`, judged by the nodes' status reports, and the wait for them.

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "client/client.h"

namespace cairn::cli {

/// All of these must hold in one round of reports.
struct WaitConditions {
  /// A node says that it leads, and a majority of the voters answer and follow it.
  bool leader = false;
  NodeId old_leader = 0;   ///< Likewise, and it is not this node. 0: no condition.
  bool no_leader = false;  ///< No node says that it leads.
  std::vector<NodeId> up = {};
  /// They do not answer, and no node that answers hears them.
  std::vector<NodeId> down = {};
  /// They have applied all that the leader had when it was first seen, so this comes about under load, too.
  std::vector<NodeId> caught_up = {};
  /// They have caught up, and vote with the data directory that they have now.
  std::vector<NodeId> readmitted = {};
  /// All members but those of `down` have applied the leader's newest block, and none waits for its vote.
  bool same_tip = false;
  bool signs = false;  ///< The cluster has its key.

  [[nodiscard]] bool NeedLeader() const {
    return leader || old_leader != 0 || same_tip || signs || !caught_up.empty() ||
           !readmitted.empty();
  }
  [[nodiscard]] bool IsEmpty() const {
    return !NeedLeader() && !no_leader && up.empty() && down.empty();
  }
};

struct WaitOutcome {
  /// At the timeout: Unavailable if no leader has a majority, else ConditionFailed. The message says what is
  /// missing. If a node refuses this client, it is that refusal. An obstacle that a node reports ends the wait
  /// early: with Full if there is no leader, else with ConditionFailed.
  Status status = {};
  std::optional<api::ReplicaStatus> leader = std::nullopt;
};

/// Asks the nodes until the conditions hold, and at least once. `goes_on` may end the wait with an error. It sets
/// the client's timeout for that time.
[[nodiscard]] WaitOutcome Await(client::Client* client, const WaitConditions& conditions,
                                Micros timeout, const std::function<Status()>& goes_on = nullptr);

}  // namespace cairn::cli
