#pragma once
// The revisions that the store skipped at a restore or recovery (kSkip, core/chain/closing.h). The
// lost history may have issued them, so no read or watch may treat them as revisions of this store.
//
//   "g"   for each skip, oldest first: u64 slot | u64 common_until | u64 from | u64 to

#include <vector>

#include "base/common/types.h"
#include "core/kv/table.h"

namespace cairn::kv {

struct Skip {
  Slot slot = 0;
  /// The last revision at which the lost history is known to equal this one. Above it, `recover`
  /// kept blocks that were not known to be decided, and the lost nodes may have decided others.
  Revision common_until = 0;
  Revision from = 0;  ///< The store went directly from revision `from` to `to`.
  Revision to = 0;
};

class Skips {
 public:
  /// Loads the skips from the table, which is not owned. Requires: IsValid(*table).
  explicit Skips(Table* table);
  [[nodiscard]] static bool IsValid(const Table& table);

  void Add(const Skip& skip);
  /// Returns the skip with from < revision < to, or null.
  [[nodiscard]] const Skip* FindCovering(Revision revision) const;
  /// Returns the skip with common_until < revision < to, or null. At such a revision, the lost
  /// history may have had other changes.
  [[nodiscard]] const Skip* FindDiverging(Revision revision) const;
  [[nodiscard]] const std::vector<Skip>& all() const { return skips_; }

 private:
  Table* table_;
  std::vector<Skip> skips_;
};

}  // namespace cairn::kv
