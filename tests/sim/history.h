#pragma once
// The operations that clients saw, and a check that they are linearizable: a register per key with
// put, delete and get (Herlihy and Wing 1990; the search is Wing and Gong's and remembers the
// states that it has seen).

#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/common/types.h"

namespace cairn::sim {

inline constexpr Micros kNever = std::numeric_limits<Micros>::max();

/// One operation of one client on one key.
struct Operation {
  enum class Kind : std::uint8_t { kPut, kDel, kGet };
  Kind kind = Kind::kGet;
  std::string value;  ///< Put: the value written. Get: the value read.
  bool found = true;  ///< Get, Del: whether the key existed.
  Micros called = 0;
  Micros returned = kNever;  ///< kNever: the outcome is unknown.
};

class History {
 public:
  void Add(const std::string& key, const Operation& operation) { keys_[key].push_back(operation); }
  /// Returns nothing if every key's operations have an order that explains all answers; else
  /// returns a key whose operations have none.
  [[nodiscard]] std::optional<std::string> FirstViolation() const;
  [[nodiscard]] const std::map<std::string, std::vector<Operation>>& keys() const { return keys_; }

 private:
  std::map<std::string, std::vector<Operation>> keys_;
};

/// Ignores reads of unknown outcome. Writes of unknown outcome may have happened at any time after
/// the call, or never.
[[nodiscard]] bool IsLinearizable(const std::vector<Operation>& operations);

}  // namespace cairn::sim
