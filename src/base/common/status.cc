#include "base/common/status.h"

namespace cairn {

std::string_view CodeName(Code code) {
  switch (code) {
    case Code::kOk:
      return "ok";
    case Code::kOther:
      return "other";
    case Code::kUsage:
      return "usage";
    case Code::kNotFound:
      return "not_found";
    case Code::kConditionFailed:
      return "condition_failed";
    case Code::kUnavailable:
      return "unavailable";
    case Code::kUnknownOutcome:
      return "unknown_outcome";
    case Code::kIntegrity:
      return "integrity";
    case Code::kDenied:
      return "denied";
    case Code::kFull:
      return "full";
    case Code::kTooLarge:
      return "too_large";
    case Code::kNoLease:
      return "no_lease";
    case Code::kCompacted:
      return "compacted";
    case Code::kFutureRevision:
      return "future_revision";
  }
  return "other";
}

int ExitCode(Code code) {
  switch (code) {
    case Code::kOk:
      return 0;
    case Code::kUsage:
    case Code::kTooLarge:
    case Code::kFutureRevision:
      return 2;
    case Code::kNotFound:
    case Code::kConditionFailed:
    case Code::kNoLease:
    case Code::kCompacted:
      return 3;
    case Code::kUnavailable:
    case Code::kFull:
      return 4;
    case Code::kUnknownOutcome:
      return 5;
    case Code::kIntegrity:
      return 6;
    case Code::kDenied:
      return 7;
    case Code::kOther:
      break;
  }
  return 1;
}

}  // namespace cairn
