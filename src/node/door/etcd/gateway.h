#pragma once
// The paths of etcd's own gateway, over either version of HTTP: the API with JSON, and /version, /metrics and
// the probes.

#include "net/http/exchange.h"
#include "node/door/etcd/port.h"

namespace cairn::door::etcd {

void ServeJson(Port* port, const net::http::ExchangePtr& exchange);

}  // namespace cairn::door::etcd
