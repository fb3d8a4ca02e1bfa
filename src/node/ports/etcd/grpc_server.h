#pragma once
// Serves etcd's API over gRPC, which etcdctl and most client libraries use.

#include "net/http/exchange.h"
#include "node/ports/etcd/port_state.h"
#include "node/ports/etcd/rpc_status.h"

namespace cairn::ports::etcd {

/// Serves an exchange for which net::grpc::IsCall is true.
void ServeGrpc(PortState* port, const net::http::ExchangePtr& exchange);
/// Returns the HTTP reply that rejects a gRPC call before it is served.
[[nodiscard]] net::http::Reply GrpcErrorReply(const RpcStatus& status);

}  // namespace cairn::ports::etcd
