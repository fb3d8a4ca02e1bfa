#pragma once
// The replay brings the state up to the last decided block of the chain. It reads only the blocks
// from the last applied one to the tip: earlier blocks were verified when they were applied, and
// the scrub verifies them again. So the cost of a start depends on what was written since the state
// was last saved, not on the length of the chain.

#include <functional>
#include <string>

#include "core/kv/state_machine.h"
#include "core/replica/replica.h"
#include "storage/ledger/ledger.h"
#include "storage/state/state.h"

namespace cairn::start {

/// The objects that a replay works on. The pointers are not owned.
struct ReplayContext {
  const storage::Ledger* ledger;
  std::string ledger_path;  ///< For error messages.
  storage::State* state;
  kv::StateMachine* machine;  ///< Works on `state`.
};

/// Verifies each block from the applied one on, including its link to its predecessor, and applies
/// the decided ones. Fills `recovered` with the head and the blocks that the replica needs in
/// memory. Periodically calls `progress` with the current slot and the tip. Returns kIntegrity,
/// naming the first bad slot, if the chain is broken; earlier blocks may have been applied by then.
/// Requires: the state has not applied beyond the tip.
[[nodiscard]] Status Replay(const ReplayContext& context, replica::RecoveredState* recovered,
                            const std::function<void(Slot done, Slot total)>& progress);

}  // namespace cairn::start
