#pragma once
// What the state machine returns: the outcome of a request, and what a key holds.

#include <string>

#include "base/common/status.h"
#include "base/common/types.h"

namespace cairn::kv {

/// The outcome of one request. The session remembers it, and every retry gets it.
struct Outcome {
  /// kOk, kNotFound (delete of an absent key, or a put that keeps what it has), kCompacted and
  /// kFutureRevision (a revision that can't be read or compacted: not applied), kConditionFailed (a transaction whose comparisons
  /// did not all hold: the other operations were applied), kTooLarge (a transaction that would touch
  /// too many keys: not applied), kUnknownOutcome (the session or its result is gone: not applied
  /// now), kUsage, kFull (no room for the session or its outcome: not applied now), kDenied (the session is another
  /// author's: not applied now).
  Code code = Code::kOk;
  Slot slot = 0;          ///< Where the request was first decided.
  Revision revision = 0;  ///< Of the store right after it; 0 if it was not applied.

  friend bool operator==(const Outcome&, const Outcome&) = default;
};

}  // namespace cairn::kv
