#include "node/ports/etcd/admission.h"

#include <string>
#include <utility>

#include "net/grpc/call.h"

namespace cairn::ports::etcd {

RpcStatus AdmitRequest(const Bridge& bridge, const net::http::Request& request, bool is_public,
                       Channel::Context* context) {
  if (!request.denial.empty() && !is_public) {
    return EtcdError(GrpcCode::kPermissionDenied, "permission denied: " + request.denial);
  }
  if (bridge.has_keys()) {
    std::string token(request.Header("token").value_or(request.token));
    context->has_certificate = request.peer != nullptr;
    const Result<CallerPtr> caller = is_public ? CallerPtr() : bridge.Authenticate(request, token);
    if (caller.ok()) {
      context->caller = caller.value();
      context->token = std::move(token);
    } else if (caller.status().code() == Code::kUnavailable) {
      return NoLeaderError();
    } else if ((token.empty() && context->has_certificate) ||
               !CheckHasCertificate(*bridge.callers(), context->has_certificate).ok()) {
      return EtcdError(GrpcCode::kPermissionDenied,
                       "permission denied: " + caller.status().message());
    } else {
      // Go clients retry an invalid token 100 times, even if they have sent none.
      const char* reason = "invalid auth token";
      if (token.empty() && net::grpc::IsCall(request)) {
        reason = request.path.ends_with("/MemberList")
                     ? "the member list needs credentials, and none were sent. Older releases of "
                       "etcdctl ignore --user for --cluster: list the nodes in --endpoints instead"
                     : "user name is empty";
      }
      return EtcdError(GrpcCode::kUnauthenticated, reason);
    }
  }
  if (request.Header("origin")) {
    // Only browsers send this header, even after DNS rebinding. A foreign web page must not write.
    return {GrpcCode::kPermissionDenied, "pages in a browser are not served here"};
  }
  context->connection = request.connection;
  context->needs_leader =
      request.Header("hasleader") == "true" || request.Header("grpc-metadata-hasleader") == "true";
  return {};
}

}  // namespace cairn::ports::etcd
