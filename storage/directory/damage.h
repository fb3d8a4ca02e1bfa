#pragma once
// Handles a damaged part of a data directory, so that the next start repairs or rebuilds that part.
//
// A wrong state is one whose checkpoint has another digest than the chain records (P2). It takes five steps:
//
//   1 rename the state to `state.wrong`, and write the mark `wrong-state`, which names the slot
//   2 move the index of versions to quarantine/, delete the history tree, and move `state.wrong` to quarantine/
//   3 move the checkpoint to quarantine/
//   4 the next start replays from the node's own base; the node then fetches the agreed file as its base
//   5 the start after that deletes the replayed state, so that it is loaded from that file, and then the mark
//
// The rename is atomic and needs no free space. After it no start serves that state, and each start finishes
// step 2. A crash before the end of step 3 leaves the checkpoint, and the node finds the difference again.
// If a proof has shown the difference (S2), the slot is 0, and there is no checkpoint, mark or step after 2.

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
/// Does step 2 if a crash or an error has interrupted it, and returns whether that was so.
[[nodiscard]] Result<bool> ResumeQuarantine(const std::string& directory);
/// Step 5, if it is due at this base. Returns the slot that the base must still reach; 0: none. Requires:
/// the state is closed.
[[nodiscard]] Result<Slot> FinishWrongState(const std::string& directory, Slot base);
/// The greatest slot of a checkpoint that step 3 has left in quarantine/; 0: there is none.
[[nodiscard]] Slot LastWrongCheckpoint(const std::string& directory);

}  // namespace cairn::storage
