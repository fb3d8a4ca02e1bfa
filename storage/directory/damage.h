#pragma once
// Handles a damaged part of a data directory, so that the next start repairs or rebuilds that part.
//
// A wrong state is one whose checkpoint has another digest than the chain records (P2). It takes five steps:
//
//   1 write the mark `wrong-state`, which names the slot
//   2 move the state and the index of versions to quarantine/, and delete the history tree
//   3 move the checkpoint to quarantine/
//   4 the next start replays from the node's own base; the node then fetches the agreed file as its base
//   5 the start after that deletes the replayed state, so that it is loaded from that file, and then the mark
//
// A crash before the end of step 3 leaves the checkpoint, and the node finds the difference again.
// If a proof has shown the difference (S2), there is no checkpoint: the slot is 0, and step 2 is the only one.

#include <string>

#include "base/common/status.h"
#include "base/common/types.h"

namespace cairn::storage {

enum class DamagedPart {
  kLedger,      ///< Gets the mark `salvage`.
  kState,       ///< Moves to quarantine/.
  kVersions,    ///< Moves to quarantine/.
  kCheckpoint,  ///< Is deleted. It must not be the base, which is repaired from the peers instead.
  kWrongState,  ///< Steps 1 to 3.
};

struct DamageReport {
  Status status;        ///< The error, if the directory could not be changed.
  std::string message;  ///< For the log: the reason and what was done, or what has failed.
};

/// Changes the directory durably. If the part is open, the process must restart before it writes the part
/// again. `slot` names the checkpoint, for kCheckpoint and kWrongState.
[[nodiscard]] DamageReport HandleDamage(const std::string& directory, DamagedPart part,
                                        const std::string& reason, Slot slot = 0);
/// Step 5, if it is due at this base. Returns the slot that the base must still reach; 0: none. Requires:
/// the state is closed.
[[nodiscard]] Result<Slot> FinishWrongState(const std::string& directory, Slot base);
/// The greatest slot of a checkpoint that step 3 has left in quarantine/; 0: there is none.
[[nodiscard]] Slot LastWrongCheckpoint(const std::string& directory);

}  // namespace cairn::storage
