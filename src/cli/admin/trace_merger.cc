#include "cli/admin/trace_merger.h"

#include <algorithm>
#include <limits>

namespace cairn::cli {
namespace {

/// The longest time to hold a line, or to wait for a silent node.
constexpr Micros kMaxTraceHold = 200'000;

}  // namespace

void TraceMerger::Add(NodeId node, const api::TracePart& part, Micros now) {
  for (const api::TraceEvent& event : part.events) {
    pending_.push_back({{node, event}, now});
  }
  std::ranges::stable_sort(pending_, {},
                           [](const PendingLine& pending) { return pending.line.event.time; });
  const bool more = part.events.size() == api::kMostTraceEvents;
  watermarks_[node] = {more ? part.events.back().time : part.time, now};
}

std::vector<TraceLine> TraceMerger::TakeReady(Micros now) {
  Micros cutoff = std::numeric_limits<Micros>::max();
  for (const auto& [node, watermark] : watermarks_) {
    cutoff =
        now - watermark.received_at < kMaxTraceHold ? std::min(cutoff, watermark.time) : cutoff;
  }
  for (const PendingLine& pending : pending_) {
    // Releasing an overdue line also releases all earlier lines.
    cutoff = now - pending.received_at >= kMaxTraceHold ? std::max(cutoff, pending.line.event.time)
                                                        : cutoff;
  }
  std::vector<TraceLine> lines;
  for (const PendingLine& pending : pending_) {
    if (pending.line.event.time > cutoff) {
      break;
    }
    lines.push_back(pending.line);
  }
  pending_.erase(pending_.begin(), pending_.begin() + static_cast<std::ptrdiff_t>(lines.size()));
  return lines;
}

}  // namespace cairn::cli
