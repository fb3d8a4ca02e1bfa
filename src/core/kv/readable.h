#pragma once
// How far back the past can be read. Three things end it: a compaction, which a call that goes on passes;
// skipped revisions (skips.h); and the node's base (base.h).

#include "api/range.h"
#include "base/common/status.h"
#include "core/kv/base.h"
#include "core/kv/state_machine.h"

namespace cairn::kv {

/// Compacted, with the reason, if the call begins where the past can't be read.
[[nodiscard]] Status CheckReadable(const StateMachine& machine, const Base& base,
                                   const api::RangeCall& call);
/// The revision that an answer names if the call was refused as Compacted.
[[nodiscard]] Revision FirstReadable(const StateMachine& machine, const Base& base,
                                     const api::RangeCall& call);
/// The answer to a read below the base.
[[nodiscard]] Status Pruned(const Base& base);

}  // namespace cairn::kv
