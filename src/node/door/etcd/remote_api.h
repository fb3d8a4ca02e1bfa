#pragma once
// Serves etcd's API over gRPC, which etcdctl and most client libraries use.

#include "net/http/exchange.h"
#include "node/door/etcd/port.h"
#include "node/door/etcd/refusal.h"

namespace cairn::door::etcd {

/// Serves an exchange for which net::grpc::IsCall is true.
void ServeGrpc(Port* port, const net::http::ExchangePtr& exchange);
/// Returns the HTTP reply that rejects a gRPC call before it is served.
[[nodiscard]] net::http::Reply GrpcErrorReply(const Refusal& refusal);

}  // namespace cairn::door::etcd
