#pragma once
// The levels of free disk space. A node refuses new blocks long before its disk is really full, and
// keeps the rest as a reserve. If the disks of a majority are full, no leader seals writes, but
// blocks in flight are finished from the reserve, because reads wait for them (R9). The reserve
// also holds whatever frees space: deletes, lease revokes, compactions, pruning and member changes.

#include <cstdint>

namespace cairn::replica {

enum class DiskSpace : std::uint8_t {
  kAvailable,    ///< Anything may be written.
  kReserveOnly,  ///< Only blocks that a full majority needs in order to finish or to free space.
  kExhausted,    ///< No blocks; only promises and other data that does not grow.
};

}  // namespace cairn::replica
