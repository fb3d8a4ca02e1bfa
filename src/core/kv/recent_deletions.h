#pragma once
// How old the keys were that the last blocks deleted, in memory. The store no longer knows that, and a
// watch needs it to tell the puts before such a deletion without the index of versions (history.h).

#include <cstddef>
#include <map>
#include <span>
#include <utility>
#include <vector>

#include "core/kv/record.h"

namespace cairn::kv {

class RecentDeletions {
 public:
  /// `ages`: of the keys that the block deleted, in order, but for those in pieces (piece.h).
  void Add(Slot slot, std::vector<Age> ages) {
    if (ages.empty()) {
      return;
    }
    while (keys_ > kMostKeys) {
      keys_ -= blocks_.begin()->second.size();
      blocks_.erase(blocks_.begin());
    }
    keys_ += ages.size();
    blocks_.emplace(slot, std::move(ages));
  }
  /// Empty if the block deleted nothing, or if that is too long ago.
  [[nodiscard]] std::span<const Age> Find(Slot slot) const {
    const auto found = blocks_.find(slot);
    return found == blocks_.end() ? std::span<const Age>() : found->second;
  }

 private:
  /// Beside those of the newest block. They take 3 MB at most.
  static constexpr std::size_t kMostKeys = 32'768;

  std::map<Slot, std::vector<Age>> blocks_;
  std::size_t keys_ = 0;
};

}  // namespace cairn::kv
