#pragma once
// Decides how far back history can be read. There are three limits: compaction (which does not stop
// a call that continues an earlier one), skipped revisions (skips.h), and the node's base (base.h).

#include "api/range.h"
#include "base/common/status.h"
#include "core/kv/base.h"
#include "core/kv/state_machine.h"

namespace cairn::kv {

/// Returns kCompacted, with the reason, if the call begins at a revision that can't be read.
[[nodiscard]] Status CheckReadable(const StateMachine& machine, const Base& base,
                                   const api::RangeCall& call);
/// Returns the revision to report to a client whose call failed with kCompacted.
[[nodiscard]] Revision FirstReadableRevision(const StateMachine& machine, const Base& base,
                                             const api::RangeCall& call);
/// Returns the kCompacted status for a read below the base.
[[nodiscard]] Status PrunedError(const Base& base);

}  // namespace cairn::kv
