#pragma once
// Bounds the keys and bytes that one transaction may visit.

#include <cstdint>
#include <functional>

#include "base/common/limits.h"
#include "core/kv/store.h"

namespace cairn::kv {

struct TxnBudget {
  std::int64_t keys = kMaxTxnKeys;
  std::int64_t bytes = kMaxTxnBytes;

  /// Returns false if the entry exceeds the budget. Values count whether or not they are loaded:
  /// nodes differ in where they store them, and the result must be the same on all nodes.
  bool Charge(const EntryView& entry) {
    bytes -= static_cast<std::int64_t>(entry.key.size() + ValueSize(entry.record));
    return --keys >= 0 && bytes >= 0;
  }

  /// Visits the entries until `visit` returns false. Returns false if the budget ran out first.
  bool Visit(const Store& store, const api::KeySpan& span,
             const std::function<bool(const EntryView&)>& visit) {
    bool in_budget = true;
    store.ScanViews(span, [&](const EntryView& entry) {
      in_budget = Charge(entry);
      return in_budget && visit(entry);
    });
    return in_budget;
  }
};

inline constexpr TxnBudget kUnlimitedTxnBudget = {INT64_MAX, INT64_MAX};

}  // namespace cairn::kv
