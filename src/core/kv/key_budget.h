#pragma once
// The number of keys that StateMachine::Apply may still delete or sweep before it pauses. Large
// entries and lookups count as several keys. Where a node pauses changes no result (R11).

#include <algorithm>
#include <cstddef>

namespace cairn::kv {

class KeyBudget {
 public:
  /// Creates an unlimited budget.
  KeyBudget() = default;
  explicit KeyBudget(std::size_t keys) : left_(keys) {}

  [[nodiscard]] bool IsLimited() const { return left_ != kUnlimited; }
  [[nodiscard]] bool IsSpent() const { return left_ == 0; }
  void Spend(std::size_t keys) { left_ -= IsLimited() ? std::min(keys, left_) : 0; }
  void SpendEntry(std::size_t bytes) { Spend(1 + bytes / kBytesOfAKey); }

 private:
  static constexpr std::size_t kUnlimited = ~std::size_t{0};
  static constexpr std::size_t kBytesOfAKey = 256;

  std::size_t left_ = kUnlimited;
};

}  // namespace cairn::kv
