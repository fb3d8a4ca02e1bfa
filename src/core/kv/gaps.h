#pragma once
// Spans of keys that are known to have no entry. A table steps over erased entries one by one, and a
// transaction can't be cut into parts. With the gaps remembered, its operations and later transactions
// step over them once. Nodes remember different gaps, which changes no result (R11).

#include <map>
#include <string>
#include <string_view>

namespace cairn::kv {

class Gaps {
 public:
  /// No key from `from` on and before `to` has an entry. Requires: from < to.
  void Add(std::string from, std::string to);
  /// The key has an entry now.
  void Fill(std::string_view key) {
    if (!gaps_.empty()) {
      Split(key);
    }
  }

  /// A span in which there may be entries.
  struct Stretch {
    std::string from;
    std::string to;  ///< Empty: to the last key.
  };
  /// The first stretch from `key` on: it ends where the next gap begins.
  [[nodiscard]] Stretch From(std::string_view key) const;

 private:
  void Split(std::string_view key);
  void Keep(std::string from, std::string to);

  std::map<std::string, std::string, std::less<>> gaps_;  // first key by end; they do not touch
};

}  // namespace cairn::kv
