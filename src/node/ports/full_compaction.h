#pragma once
// A cluster whose disks are full accepts only a compaction to a valid revision, and rejects any
// other with kFull. A read of the current revision then reveals the real cause.

#include "api/call.h"
#include "base/common/status.h"

namespace cairn::ports {

/// Returns why a compaction to `first` was rejected with kFull; kFull if free space would have
/// helped. `current` is the reply to a linearizable read that began after the rejection.
[[nodiscard]] inline Code CauseOfFullCompaction(Revision first, const api::RangePart& current) {
  if (first <= current.compacted) {
    return Code::kCompacted;
  }
  return first > current.revision ? Code::kFutureRevision : Code::kFull;
}

}  // namespace cairn::ports
