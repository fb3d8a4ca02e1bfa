#pragma once
// Whether a node has been without a leader for so long that the streams of its clients should end, so that
// they go to another node. etcd waits for three election times, too: an election is no reason to leave.

#include "api/status_report.h"
#include "common/types.h"

namespace cairn::door::etcd {

/// Whether a node gets the changes of a leader. One with a full disk may only hear of them.
[[nodiscard]] inline bool FollowsALeader(const api::ReplicaStatus& node) {
  return node.quorum && !(node.full && node.tip < node.goal);
}

class LeaderWatch {
 public:
  /// What the node said of itself at `now`.
  void Note(Micros now, bool has_leader) {
    if (has_leader) {
      is_away_ = false;
    } else if (!is_away_ || now > noted_ + kOld) {
      is_away_ = true;
      since_ = now;
    }
    noted_ = now;
  }
  [[nodiscard]] bool IsGone(Micros now) const {
    return is_away_ && noted_ - since_ >= kPatience && now <= noted_ + kOld;
  }

 private:
  static constexpr Micros kPatience = 3 * kSecond;
  /// What was said so long ago says nothing of the present.
  static constexpr Micros kOld = 2 * kSecond;

  bool is_away_ = false;
  Micros since_ = 0;
  Micros noted_ = 0;
};

}  // namespace cairn::door::etcd
