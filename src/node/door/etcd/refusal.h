#pragma once
// How clients of etcd are told that something failed: by a code of gRPC, and by a text that some of
// them compare.

#include <string>

#include "base/common/status.h"

namespace cairn::door::etcd {

/// The numbers are those of gRPC.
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

struct [[nodiscard]] Refusal {
  GrpcCode code = GrpcCode::kOk;
  std::string text = {};  ///< Empty if ok.

  [[nodiscard]] bool ok() const { return code == GrpcCode::kOk; }
};

/// What follows "etcdserver: " in the text.
Refusal Refuse(GrpcCode code, const std::string& why);
/// For limits of cairn and of etcd alike.
Refusal TooLarge();
/// Nobody can say whether the request was applied.
Refusal Doubtful();
/// Ok if the status says that the request was applied, or that a transaction ran its other branch.
Refusal RefusalOf(const Status& status);

/// Appended to "is not served by cairn" for the calls that manage users and roles.
inline constexpr char kUsersAdvice[] =
    ": users and roles are [[client]] tables in the cluster file. Run `cairn keys init`, add a "
    "table with name, "
    "role and token_sha256 (the SHA-256 of the password), and run `cairn keys reload`";

Refusal NoLeaderRefusal();
/// The port has no room for the call, and has done nothing.
Refusal TooBusy();

/// The HTTP status for the code.
[[nodiscard]] int HttpStatusOf(GrpcCode code);

}  // namespace cairn::door::etcd
