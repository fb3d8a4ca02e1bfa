#pragma once
// HTTP/1.0 and HTTP/1.1 (RFC 9112), parsed by Boost.Beast. Pipelined requests are served in order.

#include <memory>

#include "net/http/protocol.h"
#include "net/http/stream.h"

namespace cairn::net::http {

/// `client` must outlive the returned protocol.
[[nodiscard]] std::unique_ptr<Protocol> NewHttp1(ClientContext* client);

}  // namespace cairn::net::http
