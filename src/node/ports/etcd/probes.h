#pragma once
// Serves etcd's health probes for load balancers and supervisors: /health, /livez, /readyz and
// gRPC's Health service. The results match the HTTP port's (api/readiness.h), in etcd's formats.

#include <string_view>

#include "net/http/exchange.h"
#include "node/ports/etcd/job.h"
#include "node/ports/etcd/port_state.h"
#include "proto/etcd/etcd.pb.h"

namespace cairn::ports::etcd {

[[nodiscard]] bool IsProbe(std::string_view path);
/// Requires: IsProbe is true for the request's path.
void ServeProbe(PortState* port, const net::http::ExchangePtr& exchange);

/// As in etcd, a node reports SERVING even without a majority, so this suits a liveness probe.
RpcStatus Serve(Job* job, const etcdserverpb::HealthCheckRequest& request,
                etcdserverpb::HealthCheckResponse* response);
/// Sends the same status as Check, at once and whenever it changes.
RpcStatus Serve(Job* job, const etcdserverpb::HealthWatchRequest& request,
                etcdserverpb::HealthCheckResponse* response);

}  // namespace cairn::ports::etcd
