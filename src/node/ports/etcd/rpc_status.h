#pragma once
// RpcStatus is the result of a call as etcd's clients see it: a gRPC code and a message. Some
// clients compare the messages, so they follow etcd's.

#include <string>

#include "base/common/status.h"

namespace cairn::ports::etcd {

/// The values are gRPC's.
enum class GrpcCode : int {
  kOk = 0,
  kUnknown = 2,
  kInvalidArgument = 3,
  kDeadlineExceeded = 4,
  kNotFound = 5,
  kPermissionDenied = 7,
  kResourceExhausted = 8,
  kFailedPrecondition = 9,
  kOutOfRange = 11,
  kUnimplemented = 12,
  kUnavailable = 14,
  kUnauthenticated = 16,
};

struct [[nodiscard]] RpcStatus {
  GrpcCode code = GrpcCode::kOk;
  std::string message = {};  ///< Empty if ok.

  [[nodiscard]] bool ok() const { return code == GrpcCode::kOk; }
};

/// Returns an error whose message is "etcdserver: " followed by `reason`.
RpcStatus EtcdError(GrpcCode code, const std::string& reason);
/// Reports that a request exceeds a size limit of cairn or of etcd.
RpcStatus TooLargeError();
/// Reports a timeout, after which the request may or may not have been applied.
RpcStatus TimeoutError();
/// Converts a status. kConditionFailed becomes OK: the transaction ran its failure branch.
RpcStatus ToRpcStatus(const Status& status);

RpcStatus NoLeaderError();
/// Reports that the port is at capacity and has not executed the call.
RpcStatus TooBusyError();

[[nodiscard]] int ToHttpStatus(GrpcCode code);

}  // namespace cairn::ports::etcd
