#pragma once
// WatchPacer limits the rate of watch messages at a port. A message costs the node and the client
// more than the events in it. So under load each watch gets fewer messages with more events in
// each, and the writes that cause them keep their speed.

#include <algorithm>

#include "base/common/types.h"

namespace cairn::ports::etcd {

class WatchPacer {
 public:
  /// Records a sent message. Returns how long its watch must wait before the next message.
  Micros RecordMessage(Micros now) {
    next_send_time_ = std::max(next_send_time_, now) + kMessageInterval;
    const Micros wait = next_send_time_ - now;
    return wait <= kBurstAllowance ? 0
           : wait <= kWakeInterval ? wait
                                   : wait - next_send_time_ % kWakeInterval;
  }

 private:
  /// 5,000 messages a second.
  static constexpr Micros kMessageInterval = 200;
  static constexpr Micros kBurstAllowance = 2'000;
  /// Longer waits are rounded down to end at a multiple of this time, so that many watches share
  /// one turn of the node's loop and one write to each socket.
  static constexpr Micros kWakeInterval = 25'000;

  Micros next_send_time_ = 0;
};

}  // namespace cairn::ports::etcd
