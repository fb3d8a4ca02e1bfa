#pragma once
// Etcd's API over gRPC, as etcdctl and most libraries speak it.

#include "net/http/exchange.h"
#include "node/door/etcd/port.h"
#include "node/door/etcd/refusal.h"

namespace cairn::door::etcd {

/// Serves an exchange for which net::grpc::IsCall holds.
void ServeGrpc(Port* port, const net::http::ExchangePtr& exchange);
/// The reply that refuses such an exchange before it is served.
[[nodiscard]] net::http::Reply GrpcErrorReply(const Refusal& refusal);

}  // namespace cairn::door::etcd
