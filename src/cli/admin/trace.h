#pragma once
// `cairn trace`: prints the events of all nodes as one stream, or records them in an HTML file.

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "api/call.h"
#include "base/text/json.h"
#include "cli/common/streams.h"

namespace cairn::cli {

struct TraceLine {
  NodeId node = 0;
  api::TraceEvent event;
};

/// Merges the traces of several nodes by event time. A line is held until every responding node has
/// reported all events up to its time, but for at most 200 ms: the nodes' clocks may differ, and
/// the user wants to see current events.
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

struct TraceArgs {
  std::vector<std::string> kinds;  ///< In the format of api::ParseTraceKinds.
  std::vector<NodeId> nodes;       ///< Empty means all nodes.
  std::string html = {};           ///< The path of the recording; empty means print the events.
};

/// Runs until the process is stopped, the output is closed or the recording is full, and returns
/// the exit code. Fails if no node answers within the timeout, or all nodes reject the client.
[[nodiscard]] int RunTrace(const TraceArgs& args, const GlobalOptions& global,
                           const Streams& streams);

void AddTrace(CLI::App* parent, GlobalOptions* global, int* exit_code, const Streams& streams);

/// Returns a line such as "09:40:12.123456 node 2  Promise 4.2 -> 3, accepted 3.1, tip 41".
[[nodiscard]] std::string TraceText(const TraceLine& line);
/// Returns the fields time, node, event, kind and text, and where they apply: to, from, ballot,
/// promised, accepted, first, decided, slot, tip, requests, blocks, us, events, by, refused, lost.
[[nodiscard]] text::Json TraceJson(const TraceLine& line);

}  // namespace cairn::cli
