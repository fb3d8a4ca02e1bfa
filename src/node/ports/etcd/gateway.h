#pragma once
// Serves the paths of etcd's HTTP gateway over HTTP/1.x and HTTP/2: the JSON API, /version,
// /metrics and the health probes. It also serves cairn's /receipt, /proof and /head.

#include "net/http/exchange.h"
#include "node/ports/etcd/port_state.h"

namespace cairn::ports::etcd {

void ServeJson(PortState* port, const net::http::ExchangePtr& exchange);

}  // namespace cairn::ports::etcd
