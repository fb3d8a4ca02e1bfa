#pragma once
// A map from node id to T, backed by an array, for lookups that happen many times per turn.

#include <array>
#include <cstddef>
#include <optional>
#include <utility>
#include <vector>

#include "base/common/check.h"
#include "base/common/types.h"

namespace cairn {

template <typename T, std::size_t kMaxId = kMaxNodes>
class NodeMap {
 public:
  /// Inserts or replaces the node's element. Requires: id <= kMaxId.
  T& Put(NodeId id, T element) {
    CAIRN_CHECK(id <= kMaxId, "a node has a number that a cluster can have");
    return elements_[id].emplace(std::move(element));
  }

  /// Requires: id <= kMaxId.
  void Erase(NodeId id) { elements_.at(id).reset(); }

  [[nodiscard]] bool contains(NodeId id) const { return id <= kMaxId && elements_[id].has_value(); }
  /// Returns null if the node has no element.
  [[nodiscard]] const T* Find(NodeId id) const { return contains(id) ? &*elements_[id] : nullptr; }
  /// Requires: contains(id).
  [[nodiscard]] const T& at(NodeId id) const {
    CAIRN_CHECK(contains(id), "a node that is looked up is known");
    return *elements_[id];
  }
  [[nodiscard]] T& at(NodeId id) {
    CAIRN_CHECK(contains(id), "a node that is looked up is known");
    return *elements_[id];
  }
  /// Returns the ids that have an element, in ascending order.
  [[nodiscard]] std::vector<NodeId> ids() const {
    std::vector<NodeId> ids;
    for (NodeId id = 0; id <= kMaxId; ++id) {
      if (contains(id)) {
        ids.push_back(id);
      }
    }
    return ids;
  }

 private:
  std::array<std::optional<T>, kMaxId + 1> elements_;
};

}  // namespace cairn
