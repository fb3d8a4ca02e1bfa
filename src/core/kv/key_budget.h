#pragma once
// How many keys StateMachine::Apply may still delete or sweep before it pauses. Large entries and
// look-ups count as several keys. Nodes pause at different places, which changes no result (R11).

#include <algorithm>
#include <cstddef>

namespace cairn::kv {

class KeyBudget {
 public:
  /// No limit.
  KeyBudget() = default;
  explicit KeyBudget(std::size_t keys) : left_(keys) {}

  [[nodiscard]] bool IsLimited() const { return left_ != kUnlimited; }
  [[nodiscard]] bool IsSpent() const { return left_ == 0; }
  void Spend(std::size_t keys) { left_ -= IsLimited() ? std::min(keys, left_) : 0; }
  /// Spends what an entry of this size counts for.
  void SpendEntry(std::size_t bytes) { Spend(1 + bytes / kBytesOfAKey); }

 private:
  static constexpr std::size_t kUnlimited = ~std::size_t{0};
  static constexpr std::size_t kBytesOfAKey = 256;

  std::size_t left_ = kUnlimited;
};

}  // namespace cairn::kv
