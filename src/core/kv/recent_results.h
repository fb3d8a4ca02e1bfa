#pragma once
// An in-memory cache of the results of recent transactions. A session stores a transaction's
// outcome (R10), but not what it read, which may be large. So a client that retries soon gets the
// same results, and a client that retries late gets only the outcome.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <utility>

#include "base/common/types.h"

namespace cairn::kv {

class RecentResults {
 public:
  /// `max_bytes` is the memory use to which Trim shrinks the cache.
  explicit RecentResults(std::size_t max_bytes = std::size_t{16} << 20) : max_bytes_(max_bytes) {}

  void Add(ClientId client, Sequence sequence, std::string result) {
    bytes_ += kEntryOverhead + result.size();
    const auto [it, added] = results_.try_emplace({client, sequence});
    bytes_ -= added ? 0 : kEntryOverhead + it->second.size();
    it->second = std::move(result);
    if (added) {
      order_.emplace_back(client, sequence);
    }
  }
  /// Evicts the oldest results beyond the limit, but never the newest. Call it before a block, so
  /// that all of the block's results are available for its replies.
  void Trim() {
    while (bytes_ > max_bytes_ && order_.size() > 1) {
      const auto oldest = results_.find(order_.front());
      bytes_ -= kEntryOverhead + oldest->second.size();
      results_.erase(oldest);
      order_.pop_front();
    }
  }
  /// Returns "" if the result is not cached.
  [[nodiscard]] std::string Find(ClientId client, Sequence sequence) const {
    const auto found = results_.find({client, sequence});
    return found == results_.end() ? std::string() : found->second;
  }

 private:
  static constexpr std::size_t kEntryOverhead = 160;  // Bytes.

  std::size_t max_bytes_;
  std::size_t bytes_ = 0;
  std::map<std::pair<ClientId, Sequence>, std::string> results_;
  std::deque<std::pair<ClientId, Sequence>> order_;
};

}  // namespace cairn::kv
