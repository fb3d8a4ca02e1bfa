#pragma once
// Commit counts that nodes attach to their frames to detect a node whose disk has lost writes, such
// as a restored copy. core/replica/fencing/peer_run_tracker.h has the rules.

#include <cstdint>

#include "base/common/types.h"

namespace cairn::replica {

/// The sender's process run and durable progress at the time of a message.
struct Stamp {
  std::uint64_t run_id = 0;            ///< Random, chosen at process start; 0 means none.
  std::uint64_t commits = 0;           ///< Ledger commits over all runs on this data directory.
  std::uint64_t commits_at_start = 0;  ///< The value of `commits` when this run started.

  friend bool operator==(const Stamp&, const Stamp&) = default;
};

/// What the sender has seen of the receiver's earlier process runs.
struct SeenStamp {
  Incarnation incarnation = 0;  ///< 0 if the sender has seen nothing.
  /// The run that is suspected of having lost commits; 0 if none.
  std::uint64_t suspect_run_id = 0;
  std::uint64_t run_id = 0;   ///< The unsuspected run with the most commits.
  std::uint64_t commits = 0;  ///< The commit count of `run_id`.

  friend bool operator==(const SeenStamp&, const SeenStamp&) = default;
};

}  // namespace cairn::replica
