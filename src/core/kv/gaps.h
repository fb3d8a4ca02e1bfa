#pragma once
// A cache of key ranges that are known to have no entries. A scan steps over tombstones one by one,
// and a transaction can't be split into parts. With the gaps cached, transactions step over each
// tombstone only once. Nodes cache different gaps, which changes no result (R11).

#include <map>
#include <string>
#include <string_view>

namespace cairn::kv {

class Gaps {
 public:
  /// Records that [from, to) has no entries. Requires: from < to.
  void Add(std::string from, std::string to);
  /// Records that `key` has an entry, and splits the gap that contains it.
  void Fill(std::string_view key) {
    if (!gaps_.empty()) {
      Split(key);
    }
  }

  /// A key range between gaps, which may have entries.
  struct Span {
    std::string from;
    std::string to;  ///< Exclusive; empty means no upper bound.
  };
  /// Returns the first span at or after `key`. The span ends where the next gap begins.
  [[nodiscard]] Span NextSpan(std::string_view key) const;

 private:
  void Split(std::string_view key);
  void Insert(std::string from, std::string to);

  std::map<std::string, std::string, std::less<>> gaps_;  // end -> start; gaps do not touch
};

}  // namespace cairn::kv
