#pragma once
// Which followers a leader asks at once. A quorum's answers are enough, and on a busy machine every
// further request delays the answers that count. So the leader first asks the followers that lately
// answered first, and a moment later the others, with everything that has collected for them. This
// does not affect safety: to the others the network only seems slower.
//
// At every tick the leader begins anew with all followers, so that it waits no longer than that for
// a follower that has become slow or is gone.

#include <algorithm>
#include <cstddef>
#include <vector>

#include "base/common/types.h"

namespace cairn::replica {

class ThriftyQuorum {
 public:
  /// Begins anew: all nodes are asked until `enough` of them have answered.
  void Begin(std::size_t enough) {
    enough_ = enough;
    first_.clear();
  }
  /// The node has answered a request that is still open.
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
