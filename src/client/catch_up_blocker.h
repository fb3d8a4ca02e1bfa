#pragma once
// Finds blockers in status reports: conditions that keep a node from catching up until an operator
// acts. Commands stop waiting when they find one. Each function returns a message with the remedy,
// or an empty string if it finds no blocker.

#include <string>
#include <vector>

#include "client/membership_view.h"

namespace cairn::client {

/// Detects a node that has no chain and tries to form a new cluster instead of rejoining.
[[nodiscard]] std::string FindRejoinBlocker(const std::vector<NodeReport>& reports,
                                            const MembershipView& membership, NodeId node);

[[nodiscard]] std::string DescribeFullDisk(const api::StatusReport& node);

/// Checks for all blockers. With `needs_vote`, includes those that withhold a joining node's vote.
[[nodiscard]] std::string FindCatchUpBlocker(const std::vector<NodeReport>& reports, NodeId node,
                                             bool needs_vote);

/// Debounces blockers, because a node takes a second or two to notice that one is gone.
class BlockerTimer {
 public:
  /// Returns true once the same non-empty `blocker` has been passed for 3 s. Call it on every poll.
  [[nodiscard]] bool HasPersisted(const std::string& blocker, Micros now);

 private:
  std::string blocker_;
  Micros since_ = 0;
};

}  // namespace cairn::client
