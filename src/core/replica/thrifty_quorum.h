#pragma once
// Chooses the followers to which a leader sends a request immediately. A quorum's answers suffice,
// and on a busy machine every further request delays them. So the leader first asks the followers
// that recently answered fastest, and sends the others what has accumulated a moment later. Safety
// is unaffected: to the other followers, the network only seems slower.
//
// The leader resets the choice at every tick, so a slow or failed follower costs at most one tick.

#include <algorithm>
#include <cstddef>
#include <vector>

#include "base/common/types.h"

namespace cairn::replica {

class ThriftyQuorum {
 public:
  /// Starts over: all nodes are asked until `needed` of them have answered.
  void Begin(std::size_t enough) {
    enough_ = enough;
    first_.clear();
  }
  /// Records that the node has answered a request that is still open.
  void Answered(NodeId node) {
    if (first_.size() < enough_ && !AmongFirst(node)) {
      first_.push_back(node);
    }
  }
  [[nodiscard]] bool Asks(NodeId node) const { return first_.size() < enough_ || AmongFirst(node); }

 private:
  [[nodiscard]] bool AmongFirst(NodeId node) const {
    return std::ranges::find(first_, node) != first_.end();
  }

  std::size_t enough_ = 0;
  std::vector<NodeId> first_;
};

}  // namespace cairn::replica
