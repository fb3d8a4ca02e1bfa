#pragma once
// Handles a damaged part of a data directory, so that the next start repairs or rebuilds it.
//
// A state is wrong if its checkpoint's digest differs from the one in the chain (P2 in
// docs/internals/consensus.md). To repair it:
//
//   1 rename the state to `state.wrong`, and write the slot to the marker file `wrong-state`
//   2 quarantine the version index, delete the history tree, and quarantine `state.wrong`
//   3 quarantine the checkpoint
//   4 the next start replays from the node's own base; the node fetches the agreed file as its base
//   5 the start after that deletes the replayed state, to load it from that file, then the marker
//
// The rename is atomic and needs no free space. After it, no start serves the wrong state, and each
// start finishes step 2. A crash before the end of step 3 leaves the checkpoint, so the node finds
// the difference again. If a proof (S2) or a comparison of states (C3) revealed the difference, the
// slot is 0, there is no checkpoint or marker, and the repair ends after step 2.

#include <string>

#include "base/common/status.h"
#include "base/common/types.h"

namespace cairn::storage {

enum class DamagedPart {
  kLedger,      ///< Creates the marker file `salvage`.
  kState,       ///< Moves the state to quarantine/.
  kVersions,    ///< Moves the version index to quarantine/.
  kCheckpoint,  ///< Deletes the file. Not for the base, which is repaired from peers instead.
  kWrongState,  ///< Runs steps 1 to 3.
};

struct DamageReport {
  Status status;        ///< The error, if the directory could not be changed.
  std::string message;  ///< For the log: the reason and the action taken, or the failure.
};

/// Durably takes the action for `part`. If the part is open, the process must restart before it
/// writes to it again. `slot` identifies the checkpoint, for kCheckpoint and kWrongState.
[[nodiscard]] DamageReport HandleDamage(const std::string& directory, DamagedPart part,
                                        const std::string& reason, Slot slot = 0);
/// Finishes step 2 and returns true if a crash or an error interrupted it.
[[nodiscard]] Result<bool> ResumeQuarantine(const std::string& directory);
/// Runs step 5 if it is due at `base`. Returns the slot that the base must still reach, or 0 if no
/// repair is pending. Requires: the state is closed.
[[nodiscard]] Result<Slot> FinishWrongStateRepair(const std::string& directory, Slot base);
/// Returns the highest slot of a checkpoint that step 3 has quarantined, or 0 if there is none.
[[nodiscard]] Slot LastWrongCheckpoint(const std::string& directory);

}  // namespace cairn::storage
