#pragma once
// Limits on the size and cost of one part (page) of a range, of a key's versions or of changes, so
// that a read leaves time for the rest of the turn. A part makes progress however small the limits
// are. Nodes use the defaults; the simulator uses small limits, so that a few keys reach them.

#include <cstddef>

#include "base/common/limits.h"

namespace cairn::kv {

struct PartLimits {
  /// Clients reject a part with more entries than the default.
  std::size_t entries = kMaxRangeEntries;
  /// Bytes of keys and values. The last entry may exceed the limit.
  std::size_t bytes = kMaxRangeBytes;
  /// Tombstones that a scan of the state may step over.
  std::size_t erased = 16'384;
  /// Blocks read from the ledger, and their total size.
  std::size_t blocks = 64;
  std::size_t block_bytes = 512 * 1024;
  /// Versions examined in the index.
  std::size_t versions = 4096;
  /// Items that may each need a table lookup: changes that are not indexed yet, changes with
  /// previous values, and the keys of a lease.
  std::size_t lookups = 512;
  /// Bytes of the newest blocks that stay cached between calls, for watches.
  std::size_t cache_bytes = std::size_t{4} << 20;
};

}  // namespace cairn::kv
