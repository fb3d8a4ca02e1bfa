#include "api/answer.h"

#include "base/common/limits.h"

namespace cairn::api {

std::string DescribeOutcome(Code code, std::optional<Op> op) {
  if (code == Code::kTooLarge && op == Op::kLease) {
    return "no lease was granted: the store may have " + std::to_string(kMaxLeases) +
           " leases, and one client's key half of them; revoke leases, or attach several keys to "
           "one lease";
  }
  if (op == Op::kAuth && (code == Code::kNotFound || code == Code::kConditionFailed)) {
    return "the change does not fit the users and roles, so nothing was changed; see `cairn user "
           "list`";
  }
  switch (code) {
    case Code::kNotFound:
      return "there is no such key";
    case Code::kConditionFailed:
      return "the condition does not hold";
    case Code::kNoLease:
      return "there is no such lease; it may have ended, or belong to another client: nothing was "
             "applied";
    case Code::kCompacted:
      return "the revision was compacted, so it can no longer be read: nothing was applied";
    case Code::kFutureRevision:
      return "the store has not reached the revision: nothing was applied";
    case Code::kTooLarge:
      return "nothing was applied: the ranges of a transaction may have " +
             std::to_string(kMaxTxnKeys) + " keys of " + std::to_string(kMaxTxnBytes >> 20) +
             " MiB to compare";
    case Code::kUnknownOutcome:
      return "the cluster no longer remembers this client's session: the request may or may not "
             "have been applied; repeat it only with a condition";
    case Code::kFull:
      return "the cluster has no capacity for this client's session: its table of sessions and "
             "open requests is full, and all were active within the last " +
             std::to_string(kSessionRest / kSecond) +
             " seconds; one client's key may have half of the sessions; try again later, with "
             "fewer clients or with fewer open requests";
    case Code::kDenied:
      return "this session belongs to another key: nothing was applied";
    case Code::kUsage:
      return "too many requests of one session are open: at most " +
             std::to_string(kMaxOpenRequests);
    default:
      return "";
  }
}

}  // namespace cairn::api
