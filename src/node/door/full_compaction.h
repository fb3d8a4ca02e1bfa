#pragma once
// Full disks take only a compaction that advances, so they refuse as kFull also one that would fail with
// room. A read of the present revision after that refusal tells the two apart.

#include "api/call.h"
#include "base/common/status.h"

namespace cairn::door {

/// Why a compaction to `first` has failed, which was refused as kFull. `now`: the reply to a linearizable
/// read that began after the refusal. kFull: room would have helped.
[[nodiscard]] inline Code CauseOfFullCompaction(Revision first, const api::RangePart& now) {
  if (first <= now.compacted) {
    return Code::kCompacted;
  }
  return first > now.revision ? Code::kFutureRevision : Code::kFull;
}

}  // namespace cairn::door
