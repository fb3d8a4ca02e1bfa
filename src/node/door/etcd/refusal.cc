#include "node/door/etcd/refusal.h"

namespace cairn::door::etcd {

Refusal Refuse(GrpcCode code, const std::string& why) { return {code, "etcdserver: " + why}; }

Refusal TooLarge() { return Refuse(GrpcCode::kInvalidArgument, "request is too large"); }

Refusal Doubtful() { return Refuse(GrpcCode::kUnavailable, "request timed out"); }

Refusal NoLeaderRefusal() { return Refuse(GrpcCode::kUnavailable, "no leader"); }

Refusal TooBusy() { return Refuse(GrpcCode::kResourceExhausted, "too many requests"); }

Refusal RefusalOf(const Status& status) {
  switch (status.code()) {
    case Code::kOk:
    case Code::kConditionFailed:
      return {};
    case Code::kTooLarge:
      return TooLarge();
    case Code::kNotFound:
      return Refuse(GrpcCode::kInvalidArgument, "key not found");
    case Code::kNoLease:
      return Refuse(GrpcCode::kNotFound, "requested lease not found");
    case Code::kCompacted:
      return Refuse(GrpcCode::kOutOfRange, "mvcc: required revision has been compacted");
    case Code::kFutureRevision:
      return Refuse(GrpcCode::kOutOfRange, "mvcc: required revision is a future revision");
    case Code::kUnavailable:
      return NoLeaderRefusal();
    case Code::kUnknownOutcome:
      return Doubtful();
    case Code::kFull:
      return Refuse(GrpcCode::kResourceExhausted, "mvcc: database space exceeded");
    case Code::kDenied:
      // etcd's clients distinguish errors with the same code by their messages.
      return Refuse(GrpcCode::kPermissionDenied, status.reason() == Reason::kKeyExists
                                                     ? "permission denied: key already exists"
                                                     : "permission denied");
    case Code::kUsage:
      return Refuse(GrpcCode::kInvalidArgument, status.message());
    case Code::kIntegrity:
    case Code::kOther:
      break;
  }
  return Refuse(GrpcCode::kUnknown, status.message());
}

int HttpStatusOf(GrpcCode code) {
  switch (code) {
    case GrpcCode::kOk:
      return 200;
    case GrpcCode::kInvalidArgument:
    case GrpcCode::kOutOfRange:
      return 400;
    case GrpcCode::kUnauthenticated:
      return 401;
    case GrpcCode::kPermissionDenied:
      return 403;
    case GrpcCode::kNotFound:
      return 404;
    case GrpcCode::kFailedPrecondition:
      return 412;
    case GrpcCode::kResourceExhausted:
      return 429;
    case GrpcCode::kUnimplemented:
      return 501;
    case GrpcCode::kUnavailable:
      return 503;
    case GrpcCode::kDeadlineExceeded:
      return 504;
    case GrpcCode::kUnknown:
      break;
  }
  return 500;
}

}  // namespace cairn::door::etcd
