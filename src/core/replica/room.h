#pragma once
// What a node's disk has room for. A node refuses new blocks long before its disk is full, so that
// the rest, the reserve, can hold what must still be written. If the disks of a majority are full,
// no leader seals writes, but the blocks in flight are finished from the reserve, because no
// read can be answered before that (R9). The reserve also takes what leads out of full disks: deletes, ends
// of leases, compactions, pruning, and changes of members.

#include <cstdint>

namespace cairn::replica {

enum class Room : std::uint8_t {
  kFree,     ///< For anything.
  kReserve,  ///< For the blocks that a majority of full disks needs to finish or to get space.
  kNone,     ///< Only for promises and other data that does not grow, but for no block.
};

}  // namespace cairn::replica
