#pragma once
// HTTP/2 (RFC 9113), framed by nghttp2. An error in one stream ends only that stream.

#include <memory>

#include "net/http/protocol.h"
#include "net/http/stream.h"

namespace cairn::net::http {

/// `client` must outlive the returned protocol.
[[nodiscard]] std::unique_ptr<Protocol> NewHttp2(ClientContext* client);

}  // namespace cairn::net::http
