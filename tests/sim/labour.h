#pragma once
// The processor time that a node's turn takes, depending on the work in it. During a turn the node
// receives nothing: arriving messages are queued, and are taken in the shares that core/engine/time_budgets.h
// gives.

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <utility>

#include "base/common/types.h"
#include "core/replica/replica.h"

namespace cairn::sim {

/// Orders of magnitude, for the machine of docs/benchmarks.md.
struct Labour {
  /// How many times slower a node is than that machine; 0: work takes no time.
  std::uint64_t slowness = 0;

  [[nodiscard]] bool none() const { return slowness == 0; }
  /// The cost of decoding and handling a message that arrives.
  [[nodiscard]] Micros Take(std::size_t bytes) const { return slowness * (20 + bytes / 1'000); }
  [[nodiscard]] Micros Say(std::size_t bytes) const { return slowness * (5 + bytes / 1'000); }
  [[nodiscard]] Micros Apply(std::size_t requests) const { return slowness * 10 * requests; }
  /// The cost of reading blocks from the disk and verifying them.
  [[nodiscard]] Micros Read(std::size_t blocks, std::size_t bytes) const {
    return slowness * (10 * blocks + bytes / 500);
  }
};

/// The source of an event. The node's own events are always handled.
enum class Share : std::uint8_t { kPeers, kClients, kOwn };

/// An event that has arrived at a node.
struct Waiting {
  std::function<void(replica::Replica&)> event;
  Micros cost = 0;
};

/// The events that a node has not yet taken, oldest first. If work takes no time, all are in one
/// queue.
class Inbox {
 public:
  void Add(Share share, Waiting waiting) { Line(share).push_back(std::move(waiting)); }
  [[nodiscard]] std::deque<Waiting>& Line(Share share) {
    return lines_[static_cast<std::size_t>(share)];
  }
  [[nodiscard]] bool empty() const {
    return std::ranges::all_of(lines_, [](const auto& line) { return line.empty(); });
  }
  void Clear() { lines_ = {}; }

 private:
  std::array<std::deque<Waiting>, 3> lines_;
};

}  // namespace cairn::sim
