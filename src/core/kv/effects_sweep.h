#pragma once
// Erases the effects (changes.h) of the blocks up to the base from the state, a few rows at a time. No
// checkpoint has these rows, so it changes no digest how far a node has come.

#include <cstddef>
#include <string>

#include "base/common/types.h"
#include "core/kv/table.h"

namespace cairn::kv {

/// One step of a sweep looks at so many rows.
inline constexpr std::size_t kSweptRows = 256;

class EffectsSweep {
 public:
  /// The table is not owned and must outlive this object.
  explicit EffectsSweep(Table* table) : table_(table) {}

  /// Whether the table has no effects up to that slot any more.
  [[nodiscard]] bool HasReached(Slot base) const { return reached_ >= base; }
  /// Erases some rows, and ends a block of the table. Requires: no block is half applied.
  void Step(Slot base, std::size_t rows = kSweptRows);

 private:
  Table* table_;
  Slot reached_ = 0;
  std::string next_ = "e";
};

/// Erases at most `rows` rows with from <= key < to. Returns where the rest begins; empty: there is none.
[[nodiscard]] std::string EraseSome(Table* table, std::string_view from, std::string_view to,
                                    std::size_t rows);

}  // namespace cairn::kv
