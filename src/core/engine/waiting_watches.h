#pragma once
// The watches that wait at a node for a change, indexed by key range, by deadline and by call.

#include <cstddef>
#include <cstdint>
#include <map>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "base/common/range_tree.h"
#include "core/engine/clients.h"

namespace cairn::engine {

class WaitingWatches {
 public:
  using CallList = std::vector<InboundCall>;

  WaitingWatches() = default;
  WaitingWatches(const WaitingWatches&) = delete;
  WaitingWatches& operator=(const WaitingWatches&) = delete;

  /// Requires: the body of the call is an api::RangeCall.
  void Add(InboundCall call, Micros deadline);

  /// Removes and returns the watches whose ranges overlap [first, last].
  [[nodiscard]] CallList TakeOverlapping(std::string_view first, std::string_view last);
  /// Removes and returns the watches whose deadline is `now` or earlier, the earliest first.
  [[nodiscard]] CallList TakeDue(Micros now);
  /// Removes and returns the watch with this address, if any. If a client uses one call id for
  /// several open watches, this function may miss them; the other functions still find them.
  [[nodiscard]] CallList TakeCall(const ReturnAddress& address);
  /// Removes and returns all watches.
  [[nodiscard]] CallList TakeAll();

  [[nodiscard]] std::size_t num_with_selector() const { return num_with_selector_; }
  [[nodiscard]] std::size_t size() const { return by_deadline_.size(); }
  [[nodiscard]] bool empty() const { return by_deadline_.empty(); }

 private:
  using Id = std::pair<Micros, std::uint64_t>;                           // deadline, serial number
  using CallId = std::tuple<std::size_t, std::uint64_t, std::uint64_t>;  // port, connection, call

  InboundCall Extract(Id id);

  std::map<Id, InboundCall> by_deadline_;
  std::map<CallId, Id> by_call_;
  RangeTree<Id> by_range_;  // Holds views of the keys in by_deadline_.
  std::size_t num_with_selector_ = 0;
  std::uint64_t next_serial_ = 0;
};

}  // namespace cairn::engine
