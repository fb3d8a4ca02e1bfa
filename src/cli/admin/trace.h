#pragma once
// `cairn trace`: shows the events of all nodes in one stream, until somebody ends it.

#include <cstdint>
#include <string>
#include <vector>

#include "base/text/json.h"
#include "cli/admin/trace_merge.h"
#include "cli/streams.h"

namespace cairn::cli {

struct TraceCommand {
  std::vector<std::string> kinds;  ///< As ParseTraceKinds takes them.
  std::vector<NodeId> nodes;       ///< None: all.
  std::string html = {};           ///< The file for a recording; empty: print the events.
};

/// Runs until the process is ended, its output is closed or its recording is full. Returns early if no node answers within
/// the timeout, or if all nodes refuse.
[[nodiscard]] int RunTrace(const TraceCommand& command, const GlobalOptions& global,
                           const Streams& streams);

/// Adds the verb.
void AddTrace(CLI::App* app, GlobalOptions* global, int* exit_code, const Streams& streams);

/// "09:40:12.123456 node 2  Promise 4.2 -> 3, accepted 3.1, tip 41".
[[nodiscard]] std::string TraceText(const TraceLine& line);
/// Fields: time node event kind text, and those that the event has: to from ballot promised
/// accepted first decided slot tip requests blocks us events by refused lost.
[[nodiscard]] text::Json TraceJson(const TraceLine& line);

}  // namespace cairn::cli
