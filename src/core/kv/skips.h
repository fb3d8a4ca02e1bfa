#pragma once
// The revisions that the store has skipped (kSkip, core/chain/closing.h). A history that was lost may have given
// them out, so no read or watch may take them for revisions of this store.
//
//   "g"   for each skip, oldest first: u64 slot | u64 sure | u64 from | u64 to

#include <vector>

#include "base/common/types.h"
#include "core/kv/table.h"

namespace cairn::kv {

struct Skip {
  Slot slot = 0;
  /// Up to this revision the lost history is this one. Above it, `recover` has kept blocks that nobody
  /// knew as decided, and the lost nodes may have decided others.
  Revision sure = 0;
  Revision from = 0;  ///< The store has had these two, and none between them.
  Revision to = 0;
};

class Skips {
 public:
  /// Loads them. `table` is not owned. Requires: IsWhole.
  explicit Skips(Table* table);
  [[nodiscard]] static bool IsWhole(const Table& table);

  void Add(const Skip& skip);
  /// The skip that has left out the revision; null if there is none.
  [[nodiscard]] const Skip* Over(Revision revision) const;
  /// The skip before which a lost history may have had other changes at the revision; null if there is none.
  [[nodiscard]] const Skip* Doubting(Revision revision) const;
  [[nodiscard]] const std::vector<Skip>& all() const { return all_; }

 private:
  Table* table_;
  std::vector<Skip> all_;
};

}  // namespace cairn::kv
