#pragma once
// What each frame between nodes says about the memory of its sender and of its receiver.
// core/replica/fencing/peer_memory.h has the rules.

#include <cstdint>

#include "base/common/types.h"

namespace cairn::replica {

/// The state of a node's memory when it sent a message.
struct Stamp {
  std::uint64_t life = 0;     ///< Random, drawn when the process began; 0: none.
  std::uint64_t commits = 0;  ///< Of its ledger, over all lives of its directory.
  std::uint64_t began = 0;    ///< The commits with which this life began.

  friend bool operator==(const Stamp&, const Stamp&) = default;
};

/// What a node tells another about the other's earlier lives.
struct Seen {
  Incarnation incarnation = 0;  ///< 0: nothing.
  std::uint64_t accused = 0;    ///< The life that this memory accuses; 0: no suspect is known.
  std::uint64_t life = 0;       ///< The life with the most commits that was not a suspect.
  std::uint64_t commits = 0;    ///< The commits of that life.

  friend bool operator==(const Seen&, const Seen&) = default;
};

}  // namespace cairn::replica
