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
  explicit KeyBudget(std::size_t keys) : remaining_(keys) {}

  [[nodiscard]] bool IsLimited() const { return remaining_ != kUnlimited; }
  [[nodiscard]] bool IsSpent() const { return remaining_ == 0; }
  void Spend(std::size_t keys) { remaining_ -= IsLimited() ? std::min(keys, remaining_) : 0; }
  void SpendEntry(std::size_t bytes) { Spend(1 + bytes / kBytesPerKey); }

 private:
  static constexpr std::size_t kUnlimited = ~std::size_t{0};
  static constexpr std::size_t kBytesPerKey = 256;

  std::size_t remaining_ = kUnlimited;
};

}  // namespace cairn::kv
