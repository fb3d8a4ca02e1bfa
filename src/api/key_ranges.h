#pragma once
// A set of keys, stored as sorted ranges that neither overlap nor touch.

#include <string>
#include <string_view>
#include <vector>

namespace cairn::api {

/// The keys in [from, to). An empty `to` means no upper bound.
struct KeyRange {
  std::string from = {};
  std::string to = {};

  friend bool operator==(const KeyRange&, const KeyRange&) = default;
};

class KeyRanges {
 public:
  /// Contains no key.
  KeyRanges() = default;
  /// Contains the keys of all these ranges, which may overlap and be in any order.
  explicit KeyRanges(std::vector<KeyRange> ranges);

  /// Returns the range that contains the key, or null.
  [[nodiscard]] const KeyRange* Find(std::string_view key) const;
  /// Returns true if the set contains `from` and all further keys below `to` (empty: no bound).
  [[nodiscard]] bool Covers(std::string_view from, std::string_view to) const;
  [[nodiscard]] bool CoversAll() const { return Covers({}, {}); }
  [[nodiscard]] bool empty() const { return ranges_.empty(); }
  [[nodiscard]] const std::vector<KeyRange>& ranges() const { return ranges_; }

 private:
  std::vector<KeyRange> ranges_;
};

}  // namespace cairn::api
