#pragma once
// Merges the traces of many nodes, ordered by the time of each event. A line is held back until
// every node that answers has reported all events up to its time, but only for a moment: the nodes'
// clocks may differ, and the reader wants to see current events.

#include <map>
#include <vector>

#include "api/call.h"

namespace cairn::cli {

struct TraceLine {
  NodeId node = 0;
  api::TraceEvent event;
};

class TraceMerge {
 public:
  /// Adds events that a node reported at `now`, by a monotonic clock.
  void Add(NodeId node, const api::TracePart& part, Micros now);
  /// Returns the lines that need not be held back any longer, in order.
  std::vector<TraceLine> Take(Micros now);

 private:
  struct Held {
    TraceLine line;
    Micros came = 0;
  };
  struct Told {
    Micros up_to = 0;  // by the node's clock
    Micros at = 0;
  };
  std::vector<Held> held_;  // by time
  std::map<NodeId, Told> told_;
};

}  // namespace cairn::cli
