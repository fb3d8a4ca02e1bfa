#pragma once
// WriteCountdown counts client writes up to the one at which an injected crash happens, and prints
// each with its number. The cluster's own records, lease expiries, read-only transactions and
// retransmissions do not count.

#include <cstdint>
#include <set>
#include <span>
#include <utility>

#include "base/common/block.h"

namespace cairn::node {

class WriteCountdown {
 public:
  /// Bounds the memory for recognizing retransmissions.
  static constexpr std::uint32_t kMaxWrites = 1'000'000;

  explicit WriteCountdown(std::uint32_t writes = 0) : writes_(writes) {}

  void Count(std::span<const BlockPtr> blocks);
  [[nodiscard]] bool expired() const { return seen_.size() == writes_; }

 private:
  std::uint32_t writes_;
  std::set<std::pair<ClientId, Sequence>> seen_;
};

}  // namespace cairn::node
