#pragma once
// Decides which client requests a cluster with full disks still accepts (disks.h).

#include "base/common/block.h"
#include "core/kv/state_machine.h"

namespace cairn::replica {

/// Returns true if the request deletes an existing key and puts none, revokes an existing lease, or
/// advances the compaction. Other requests are refused, so that they can't use up the reserve.
[[nodiscard]] bool FreesSpace(const Request& request, const kv::StateMachine& machine);

}  // namespace cairn::replica
