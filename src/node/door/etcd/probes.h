#pragma once
// What load balancers and supervisors ask a member of etcd: /health, /livez and /readyz, and gRPC's service
// Health. The answers are those of http_port (api/readiness.h), in etcd's forms.

#include <string_view>

#include "net/http/exchange.h"
#include "node/door/etcd/job.h"
#include "node/door/etcd/port.h"
#include "proto/etcd/etcd.pb.h"

namespace cairn::door::etcd {

[[nodiscard]] bool IsProbe(std::string_view path);
/// Requires: the path is a probe.
void ServeProbe(Port* port, const net::http::ExchangePtr& exchange);

/// As in etcd, a node serves also without a majority, so this suits a probe of liveness.
Refusal Serve(Job* job, const etcdserverpb::HealthCheckRequest& request,
              etcdserverpb::HealthCheckResponse* response);
/// Sends the same status now, and whenever it changes.
Refusal Serve(Job* job, const etcdserverpb::HealthWatchRequest& request,
              etcdserverpb::HealthCheckResponse* response);

}  // namespace cairn::door::etcd
