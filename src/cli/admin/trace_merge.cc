#include "cli/admin/trace_merge.h"

#include <algorithm>
#include <limits>

namespace cairn::cli {
namespace {

/// The longest time to hold a line, or to wait for a silent node.
constexpr Micros kLongestHold = 200'000;

}  // namespace

void TraceMerge::Add(NodeId node, const api::TracePart& part, Micros now) {
  for (const api::TraceEvent& event : part.events) {
    held_.push_back({{node, event}, now});
  }
  std::ranges::stable_sort(held_, {}, [](const Held& held) { return held.line.event.time; });
  const bool more = part.events.size() == api::kMostTraceEvents;
  told_[node] = {more ? part.events.back().time : part.time, now};
}

std::vector<TraceLine> TraceMerge::Take(Micros now) {
  Micros up_to = std::numeric_limits<Micros>::max();
  for (const auto& [node, told] : told_) {
    up_to = now - told.at < kLongestHold ? std::min(up_to, told.up_to) : up_to;
  }
  for (const Held& held : held_) {
    // Releasing an overdue line also releases all earlier lines.
    up_to = now - held.came >= kLongestHold ? std::max(up_to, held.line.event.time) : up_to;
  }
  std::vector<TraceLine> lines;
  for (const Held& held : held_) {
    if (held.line.event.time > up_to) {
      break;
    }
    lines.push_back(held.line);
  }
  held_.erase(held_.begin(), held_.begin() + static_cast<std::ptrdiff_t>(lines.size()));
  return lines;
}

}  // namespace cairn::cli
