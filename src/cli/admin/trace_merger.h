#pragma once
// Merges the traces of several nodes by event time. A line is held until every responding node has
// reported all events up to its time, but for at most 200 ms: the nodes' clocks may differ, and the
// user wants to see current events.

#include <map>
#include <vector>

#include "api/call.h"

namespace cairn::cli {

struct TraceLine {
  NodeId node = 0;
  api::TraceEvent event;
};

class TraceMerger {
 public:
  /// Adds events that were received from `node` at the monotonic time `now`.
  void Add(NodeId node, const api::TracePart& part, Micros now);
  /// Removes and returns the lines that no longer need to be held, in order.
  std::vector<TraceLine> TakeReady(Micros now);

 private:
  struct PendingLine {
    TraceLine line;
    Micros received_at = 0;
  };
  struct Watermark {
    Micros time = 0;  // All events up to this time have arrived; by the node's clock.
    Micros received_at = 0;
  };
  std::vector<PendingLine> pending_;  // sorted by event time
  std::map<NodeId, Watermark> watermarks_;
};

}  // namespace cairn::cli
