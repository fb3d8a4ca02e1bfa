#pragma once
// How much one part of a range, of a key's versions or of changes may hold, and how much work it may
// take: a turn has other work, too. A part makes progress however small these are. Nodes use the
// defaults; the simulator uses small ones, so that a few keys cross them.

#include <cstddef>

#include "base/common/limits.h"

namespace cairn::kv {

struct PartLimits {
  /// Clients refuse a part with more than the default.
  std::size_t entries = kMaxRangeEntries;
  /// Of keys and values. The last entry may exceed it.
  std::size_t bytes = kMaxRangeBytes;
  /// Deleted keys that the state still has to step over.
  std::size_t erased = 16'384;
  /// Blocks that are read from the ledger, and their bytes.
  std::size_t blocks = 64;
  std::size_t block_bytes = 512 * 1024;
  /// Versions that are looked at in the index.
  std::size_t versions = 4096;
  /// Changes that the index does not have, changes with previous values, and keys of a lease: each may
  /// take a read of a table.
  std::size_t counted_back = 512;
  /// Bytes of blocks that are kept between calls: the newest ones, for those who watch.
  std::size_t kept_bytes = std::size_t{4} << 20;
};

}  // namespace cairn::kv
