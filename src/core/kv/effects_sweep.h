#pragma once
// Erases the effects (changes.h) of the blocks up to the base from the state, a few rows at a time.
// Checkpoints omit these rows, so a node's progress affects no digest.

#include <cstddef>
#include <string>

#include "base/common/types.h"
#include "core/kv/table.h"

namespace cairn::kv {

inline constexpr std::size_t kSweepRowsPerStep = 256;

class EffectsSweep {
 public:
  /// The table is not owned and must outlive this object.
  explicit EffectsSweep(Table* table) : table_(table) {}

  /// Returns whether all effects up to `base` are erased.
  [[nodiscard]] bool HasReached(Slot base) const { return swept_slot_ >= base; }
  /// Erases up to `rows` rows and calls Table::EndBlock. Requires: no block is half applied.
  void Step(Slot base, std::size_t rows = kSweepRowsPerStep);

 private:
  Table* table_;
  Slot swept_slot_ = 0;
  std::string next_ = "e";
};

/// Erases at most `rows` rows in [from, to). Returns the key to resume at, or "" when done.
[[nodiscard]] std::string EraseRows(Table* table, std::string_view from, std::string_view to,
                                    std::size_t rows);

}  // namespace cairn::kv
