#pragma once
// How often watches get messages. A message costs the node and its client more than the changes in it. So if
// there are too many messages, each watch gets fewer of them, with more changes in each, and the writes that
// cause them keep their speed.

#include <algorithm>

#include "base/common/types.h"

namespace cairn::door::etcd {

class Pace {
 public:
  /// A message was sent. Returns how long its watch must wait before it gets the next one.
  Micros Next(Micros now) {
    free_at_ = std::max(free_at_, now) + kMessageTime;
    const Micros wait = free_at_ - now;
    return wait <= kBurst ? 0 : wait <= kRound ? wait : wait - free_at_ % kRound;
  }

 private:
  /// 5,000 messages a second.
  static constexpr Micros kMessageTime = 200;
  static constexpr Micros kBurst = 2'000;
  /// Longer waits end early, at a multiple of this time. Many watches then share one turn of the node's loop
  /// and one write to each socket.
  static constexpr Micros kRound = 25'000;

  Micros free_at_ = 0;
};

}  // namespace cairn::door::etcd
