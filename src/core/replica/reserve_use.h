#pragma once
// Decides which requests of clients a cluster with full disks still accepts (room.h).

#include "base/common/block.h"
#include "core/kv/state_machine.h"

namespace cairn::replica {

/// Returns true if the request deletes a key that exists and puts none, ends a lease that exists, or
/// advances the compaction. Requests without such an effect are refused, so they can't use up the reserve.
[[nodiscard]] bool FreesSpace(const Request& request, const kv::StateMachine& machine);

}  // namespace cairn::replica
