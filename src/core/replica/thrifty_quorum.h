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
  void Reset(std::size_t needed) {
    needed_ = needed;
    fastest_.clear();
  }
  /// Records that the node has answered a request that is still open.
  void OnAnswer(NodeId node) {
    if (fastest_.size() < needed_ && !IsAmongFastest(node)) {
      fastest_.push_back(node);
    }
  }
  [[nodiscard]] bool ShouldAsk(NodeId node) const {
    return fastest_.size() < needed_ || IsAmongFastest(node);
  }

 private:
  [[nodiscard]] bool IsAmongFastest(NodeId node) const {
    return std::ranges::find(fastest_, node) != fastest_.end();
  }

  std::size_t needed_ = 0;
  std::vector<NodeId> fastest_;
};

}  // namespace cairn::replica
