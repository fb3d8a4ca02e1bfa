#pragma once
// Finds in the nodes' status reports what only an operator can remove, so that a command stops waiting for it.

#include <string>
#include <vector>

#include "client/roll.h"

namespace cairn::client {

/// Returns a sentence with the next step if the node has no chain and forms another cluster, or else nothing.
[[nodiscard]] std::string WhyCannotRejoin(const std::vector<NodeReport>& reports, const Roll& roll,
                                          NodeId node);

/// Returns a sentence with the next step if the node's disk is full, or else nothing.
[[nodiscard]] std::string DescribeFullDisk(const api::StatusReport& node);

/// Returns why the node can't catch up until an operator acts, or else nothing. With `needs_vote`, it also
/// reports what withholds the vote of a joining node.
[[nodiscard]] std::string FindObstacle(const std::vector<NodeReport>& reports, NodeId node,
                                       bool needs_vote);

/// A node needs a second or two to notice that an obstacle is gone, so a new obstacle ends no wait.
class ObstacleTimer {
 public:
  /// Call it in each round of a wait. `obstacle` is empty if there is none.
  [[nodiscard]] bool HasLasted(const std::string& obstacle, Micros now);

 private:
  std::string obstacle_;
  Micros since_ = 0;
};

}  // namespace cairn::client
