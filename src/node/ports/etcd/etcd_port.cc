#include "node/ports/etcd/etcd_port.h"

#include "net/grpc/call.h"
#include "node/ports/etcd/gateway.h"
#include "node/ports/etcd/grpc_server.h"
#include "node/ports/etcd/json_channel.h"
#include "node/ports/etcd/methods.h"

namespace cairn::ports {
namespace {

net::http::Reply MakeRejectionReply(const net::http::Request& request, int status,
                                    const std::string& reason) {
  constexpr int kTooLarge = 413;
  constexpr int kBusy = 503;
  const etcd::RpcStatus error = status == kTooLarge ? etcd::TooLargeError()
                                : status == kBusy
                                    ? etcd::TooBusyError()
                                    : etcd::EtcdError(etcd::GrpcCode::kInvalidArgument, reason);
  return net::grpc::IsCall(request) ? etcd::GrpcErrorReply(error) : etcd::ErrorReply(error);
}

}  // namespace

EtcdPort::EtcdPort(const etcd::ServerConfig& config, const ListenOptions& options,
                   const std::function<void(const std::string&)>& warn)
    : ServerPort({.has_keys = options.has_keys,
                  .awaits_apply = true,
                  .needs_authors = false,
                  .takes_large_parts = true,
                  .warn = warn}),
      state_{.runner = runner(),
             .config = config,
             .warn = warn,
             .waiters = etcd::LockWaiters(options.max_connections / 2),
             .stream_limiter = etcd::StreamLimiter(options.max_connections)} {
  etcd::RegisterMethods(&state_.call_metrics);
  Listen({.host = options.host,
          .port = options.port,
          .handler =
              [this](const net::http::ExchangePtr& exchange) {
                net::grpc::IsCall(exchange->request()) ? etcd::ServeGrpc(&state_, exchange)
                                                       : etcd::ServeJson(&state_, exchange);
              },
          .is_streamed = net::grpc::IsCall,
          .refusal_reply = MakeRejectionReply,
          .warn = warn,
          .tls = options.tls,
          .setting = "etcd_port",
          .service = "etcd API",
          .checks_users = options.checks_users,
          .max_connections = options.max_connections,
          .max_body_bytes = etcd::kMaxWireRequestBytes + net::grpc::kPrefixBytes});
}

}  // namespace cairn::ports
