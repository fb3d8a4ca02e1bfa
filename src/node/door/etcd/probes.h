#pragma once
// Serves etcd's health probes for load balancers and supervisors: /health, /livez, /readyz and
// gRPC's Health service. The results match the HTTP port's (api/readiness.h), in etcd's formats.

#include <string_view>

#include "net/http/exchange.h"
#include "node/door/etcd/job.h"
#include "node/door/etcd/port.h"
#include "proto/etcd/etcd.pb.h"

namespace cairn::door::etcd {

[[nodiscard]] bool IsProbe(std::string_view path);
/// Requires: IsProbe is true for the request's path.
void ServeProbe(Port* port, const net::http::ExchangePtr& exchange);

/// As in etcd, a node reports SERVING even without a majority, so this suits a liveness probe.
Refusal Serve(Job* job, const etcdserverpb::HealthCheckRequest& request,
              etcdserverpb::HealthCheckResponse* response);
/// Sends the same status as Check, at once and whenever it changes.
Refusal Serve(Job* job, const etcdserverpb::HealthWatchRequest& request,
              etcdserverpb::HealthCheckResponse* response);

}  // namespace cairn::door::etcd
