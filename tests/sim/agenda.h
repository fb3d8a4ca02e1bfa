#pragma once
// The future events of a world, in the order of their times, and at one time in the order of their making.

#include <algorithm>
#include <cstdint>
#include <functional>
#include <tuple>
#include <utility>
#include <vector>

#include "base/common/types.h"

namespace cairn::sim {

class Agenda {
 public:
  using Action = std::function<void()>;

  void Add(Micros time, Action action) {
    if (free_.empty()) {
      free_.push_back(static_cast<std::uint32_t>(actions_.size()));
      actions_.emplace_back();
    }
    actions_[free_.back()] = std::move(action);
    heap_.push_back({time, order_++, free_.back()});
    free_.pop_back();
    std::ranges::push_heap(heap_, IsLater());
  }

  [[nodiscard]] bool empty() const { return heap_.empty(); }
  /// The time of the next event. Requires, like Take: !empty().
  [[nodiscard]] Micros next() const { return heap_.front().time; }
  [[nodiscard]] Action Take() {
    std::ranges::pop_heap(heap_, IsLater());
    free_.push_back(heap_.back().place);
    heap_.pop_back();
    return std::exchange(actions_[free_.back()], nullptr);
  }

 private:
  /// The actions stay out of the heap, because moving them would take most of its time.
  struct Event {
    Micros time = 0;
    std::uint32_t order = 0;
    std::uint32_t place = 0;  // in actions_
  };
  struct IsLater {
    bool operator()(const Event& a, const Event& b) const {
      return std::tie(a.time, a.order) > std::tie(b.time, b.order);
    }
  };

  std::vector<Event> heap_;
  std::vector<Action> actions_;
  std::vector<std::uint32_t> free_;  // places
  std::uint32_t order_ = 0;
};

}  // namespace cairn::sim
