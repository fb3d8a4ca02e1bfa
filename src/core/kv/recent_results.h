#pragma once
// The results of the last transactions, in memory. A session remembers the outcome of a transaction
// (R10), but not what it read, because that may be much. So a client that asks again soon gets the
// same results, and one that asks late learns only the outcome.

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
  /// Bytes of memory that Trim leaves.
  explicit RecentResults(std::size_t most = std::size_t{16} << 20) : most_(most) {}

  void Add(ClientId client, Sequence sequence, std::string result) {
    bytes_ += kBeside + result.size();
    const auto [place, added] = results_.try_emplace({client, sequence});
    bytes_ -= added ? 0 : kBeside + place->second.size();
    place->second = std::move(result);
    if (added) {
      order_.emplace_back(client, sequence);
    }
  }
  /// Drops the oldest results that have no room, but never the newest one. Call it before a block, so
  /// that all results of a block are there for its answers.
  void Trim() {
    while (bytes_ > most_ && order_.size() > 1) {
      const auto oldest = results_.find(order_.front());
      bytes_ -= kBeside + oldest->second.size();
      results_.erase(oldest);
      order_.pop_front();
    }
  }
  /// Empty if it is no longer there.
  [[nodiscard]] std::string Find(ClientId client, Sequence sequence) const {
    const auto found = results_.find({client, sequence});
    return found == results_.end() ? std::string() : found->second;
  }

 private:
  static constexpr std::size_t kBeside = 160;  // Bytes that an entry takes beside its result.

  std::size_t most_;
  std::size_t bytes_ = 0;
  std::map<std::pair<ClientId, Sequence>, std::string> results_;
  std::deque<std::pair<ClientId, Sequence>> order_;
};

}  // namespace cairn::kv
