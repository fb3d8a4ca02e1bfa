#pragma once
// WatchPacer limits the rate of watch messages at a port. A message costs the node and the client
// more than the events in it. So under load each watch gets fewer messages with more events in
// each, and the writes that cause them keep their speed.

#include <algorithm>

#include "base/common/types.h"

namespace cairn::door::etcd {

class Pace {
 public:
  /// Records a sent message. Returns how long its watch must wait before the next message.
  Micros Next(Micros now) {
    free_at_ = std::max(free_at_, now) + kMessageTime;
    const Micros wait = free_at_ - now;
    return wait <= kBurst ? 0 : wait <= kRound ? wait : wait - free_at_ % kRound;
  }

 private:
  /// 5,000 messages a second.
  static constexpr Micros kMessageTime = 200;
  static constexpr Micros kBurst = 2'000;
  /// Longer waits are rounded down to end at a multiple of this time, so that many watches share
  /// one turn of the node's loop and one write to each socket.
  static constexpr Micros kRound = 25'000;

  Micros free_at_ = 0;
};

}  // namespace cairn::door::etcd
