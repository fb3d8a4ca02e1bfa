#include "node/ports/etcd/rpc_status.h"

namespace cairn::ports::etcd {

RpcStatus EtcdError(GrpcCode code, const std::string& reason) {
  return {code, "etcdserver: " + reason};
}

RpcStatus TooLargeError() { return EtcdError(GrpcCode::kInvalidArgument, "request is too large"); }

RpcStatus TimeoutError() { return EtcdError(GrpcCode::kUnavailable, "request timed out"); }

RpcStatus NoLeaderError() { return EtcdError(GrpcCode::kUnavailable, "no leader"); }

RpcStatus TooBusyError() { return EtcdError(GrpcCode::kResourceExhausted, "too many requests"); }

RpcStatus ToRpcStatus(const Status& status) {
  switch (status.code()) {
    case Code::kOk:
    case Code::kConditionFailed:
      return {};
    case Code::kTooLarge:
      return TooLargeError();
    case Code::kNotFound:
      return EtcdError(GrpcCode::kInvalidArgument, "key not found");
    case Code::kNoLease:
      return EtcdError(GrpcCode::kNotFound, "requested lease not found");
    case Code::kCompacted:
      return EtcdError(GrpcCode::kOutOfRange, "mvcc: required revision has been compacted");
    case Code::kFutureRevision:
      return EtcdError(GrpcCode::kOutOfRange, "mvcc: required revision is a future revision");
    case Code::kUnavailable:
      return NoLeaderError();
    case Code::kUnknownOutcome:
      return TimeoutError();
    case Code::kFull:
      return EtcdError(GrpcCode::kResourceExhausted, "mvcc: database space exceeded");
    case Code::kDenied:
      // etcd's clients distinguish errors with the same code by their messages.
      return EtcdError(GrpcCode::kPermissionDenied, status.reason() == Reason::kKeyExists
                                                        ? "permission denied: key already exists"
                                                        : "permission denied");
    case Code::kUsage:
      return EtcdError(GrpcCode::kInvalidArgument, status.message());
    case Code::kIntegrity:
    case Code::kOther:
      break;
  }
  return EtcdError(GrpcCode::kUnknown, status.message());
}

int ToHttpStatus(GrpcCode code) {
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

}  // namespace cairn::ports::etcd
