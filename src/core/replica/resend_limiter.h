#pragma once
// Decides when a leader answers a follower's Behind message. A follower drops every block after a
// lost one, and sends a Behind for each. If every Behind were answered with all missing blocks, the
// copies would fill a slow link's queue, which would drop new blocks, and so on forever.
//
// So while large blocks are in transit to a follower, the leader defers its Behind and sends it no
// further block. It ignores a repetition of the Behind that those blocks answer.

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include "core/paxos/message.h"

namespace cairn::replica {

class ResendLimiter {
 public:
  void SetInTransit(NodeId node, bool in_transit) {
    Follower& follower = followers_.at(node);
    follower.is_in_transit = in_transit;
    if (!in_transit) {
      follower.answered.reset();
    }
  }
  /// Returns whether to answer the Behind now. If not, TakeDeferred may return it later.
  [[nodiscard]] bool Admit(NodeId node, const paxos::Behind& behind) {
    Follower& follower = followers_.at(node);
    if (!follower.is_in_transit) {
      follower.answered = PositionOf(behind);
      follower.deferred.reset();
    } else if (follower.answered != PositionOf(behind)) {
      follower.deferred = behind;
    }
    return !follower.is_in_transit;
  }
  /// Drops the deferred Behind if the blocks in transit have closed its gap.
  void OnAccepted(NodeId node, Slot tip) {
    std::optional<paxos::Behind>& deferred = followers_.at(node).deferred;
    if (deferred && Position(true, tip) > PositionOf(*deferred)) {
      deferred.reset();
    }
  }
  [[nodiscard]] bool IsDeferred(NodeId node) const {
    return followers_.at(node).deferred.has_value();
  }
  /// Returns the deferred Behind once no large block is in transit to the node.
  [[nodiscard]] std::optional<paxos::Behind> TakeDeferred(NodeId node) {
    Follower& follower = followers_.at(node);
    return follower.is_in_transit ? std::nullopt : std::exchange(follower.deferred, std::nullopt);
  }

 private:
  /// Whether the follower's log is in the leader's ballot, and the last slot that it already has.
  using Position = std::pair<bool, Slot>;
  struct Follower {
    bool is_in_transit = false;
    std::optional<Position> answered;
    std::optional<paxos::Behind> deferred;
  };

  [[nodiscard]] static Position PositionOf(const paxos::Behind& behind) {
    const bool is_in_ballot = behind.accepted == behind.ballot;
    return {is_in_ballot, std::max(is_in_ballot ? behind.matched : 0, behind.decided)};
  }

  std::array<Follower, kMaxNodes + 1> followers_ = {};
};

}  // namespace cairn::replica
