#pragma once
// An era: the life of a cluster from its forming or a restore to the next restore.

#include <cstdint>
#include <vector>

#include "base/common/block.h"
#include "core/chain/statement.h"
#include "sim/history.h"

namespace cairn::sim {

/// What the table of a node held when its process ended.
struct TableSeen {
  Slot slot = 0;
  NodeId node = 0;
  std::uint64_t digest = 0;
  Slot base = 0;
};

/// A statement that a majority has signed, under a head that ends with this slot.
struct StatementSeen {
  Slot head = 0;
  chain::Statement statement;
};

struct Era {
  Micros begin = 0;
  Micros end = kNever;
  Slot closing = 0;                  ///< The block with which a restore began the era; 0: none did.
  std::vector<BlockPtr> chain = {};  ///< All that was decided, from slot 1 on.
  std::vector<TableSeen> tables = {};
  std::vector<StatementSeen> statements = {};

  /// Whether this era may have answered an operation.
  [[nodiscard]] bool Overlaps(Micros called, Micros returned) const {
    return called <= end && returned >= begin;
  }
  /// Whether no other era can have answered it.
  [[nodiscard]] bool Contains(Micros called, Micros returned) const {
    return (begin == 0 || called > begin) && (end == kNever || returned < end);
  }
};

}  // namespace cairn::sim
