#pragma once
// An in-memory cache of the ages of recently deleted keys. The store no longer has these ages, and
// a watch needs them to report the puts before a delete without the version index (history.h).

#include <cstddef>
#include <map>
#include <span>
#include <utility>
#include <vector>

#include "core/kv/record.h"

namespace cairn::kv {

class RecentDeletions {
 public:
  /// Stores the ages of the keys that a block deleted, in order, except for keys in chunks.
  void Add(Slot slot, std::vector<KeyAge> ages) {
    if (ages.empty()) {
      return;
    }
    while (keys_ > kMaxCachedKeys) {
      keys_ -= blocks_.begin()->second.size();
      blocks_.erase(blocks_.begin());
    }
    keys_ += ages.size();
    blocks_.emplace(slot, std::move(ages));
  }
  /// Returns an empty span if the block deleted nothing or has been evicted.
  [[nodiscard]] std::span<const KeyAge> Find(Slot slot) const {
    const auto found = blocks_.find(slot);
    return found == blocks_.end() ? std::span<const KeyAge>() : found->second;
  }

 private:
  /// Excludes the newest block's keys. Bounds the memory use to 3 MB.
  static constexpr std::size_t kMaxCachedKeys = 32'768;

  std::map<Slot, std::vector<KeyAge>> blocks_;
  std::size_t keys_ = 0;
};

}  // namespace cairn::kv
