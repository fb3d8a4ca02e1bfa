#pragma once
// The replay brings the state up to the last decided block of the chain. It reads only the blocks
// from the last applied one to the tip: those below were verified when they were applied, and the
// running node verifies them again in the background. So the cost of a start depends on what was
// written since the state's last file, not on the length of the chain.

#include <functional>
#include <string>

#include "core/kv/state_machine.h"
#include "core/replica/replica.h"
#include "storage/ledger/ledger.h"
#include "storage/state/state.h"

namespace cairn::start {

/// What a replay works on; owns nothing.
struct ReplayOf {
  const storage::Ledger* ledger;
  std::string ledger_path;  ///< For error messages.
  storage::State* state;
  kv::StateMachine* machine;  ///< Works on `state`.
};

/// Verifies each block from the applied one on, by itself and by its link to the one before, and
/// applies those that are decided. Fills `recovered` with the head and the blocks that the replica
/// wants in memory. Calls `progress` (slot, tip) now and then. Integrity, naming the first bad
/// slot, if the chain does not verify; the blocks before it are applied then. Requires: the state
/// has not applied beyond the tip.
[[nodiscard]] Status Replay(const ReplayOf& of, replica::Recovered* recovered,
                            const std::function<void(Slot done, Slot all)>& progress);

}  // namespace cairn::start
