#pragma once
// The properties of a network and its machines without faults: latency, jitter, loss, bandwidth,
// load. Faults come and go; these conditions stay, and a cluster has to adapt to them.

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "base/common/types.h"

namespace cairn::sim {

struct Hardship {
  Micros delay_min = 100;
  Micros delay_max = 1'000;
  /// The share of messages that TCP retransmits after a packet loss; all messages behind them wait.
  double stalls = 0;
  std::uint64_t bandwidth = 0;  ///< Bytes per second of each connection; 0: unlimited.
  /// Between two turns a node waits up to this long for a processor: its ticks are late, and its
  /// clock stands still meanwhile, like the clock in node/node.cc.
  Micros hold_max = 0;

  int most_retries = 6;  ///< Of one message. Each takes twice as long as the one before.

  /// Whether the messages of a connection stay in order, as on TCP.
  [[nodiscard]] bool InOrder() const { return stalls > 0 || bandwidth > 0; }
};

/// One of the connections from one node to another.
class Connection {
 public:
  /// The bytes that wait to be sent.
  [[nodiscard]] std::size_t Queued(Micros now, const Hardship& hardship) const {
    return hardship.bandwidth == 0 || busy_until_ <= now
               ? 0
               : (busy_until_ - now) * hardship.bandwidth / 1'000'000;
  }
  /// Returns the arrival time of a message that is sent now and takes `way` to travel.
  Micros Send(Micros now, std::size_t bytes, Micros way, const Hardship& hardship) {
    busy_until_ = std::max(busy_until_, now);
    if (hardship.bandwidth > 0) {
      busy_until_ += bytes * 1'000'000 / hardship.bandwidth;
    }
    last_arrival_ = std::max(last_arrival_, busy_until_ + way);
    return last_arrival_;
  }

 private:
  Micros busy_until_ = 0;
  Micros last_arrival_ = 0;
};

}  // namespace cairn::sim
