#pragma once
// HTTP/2 (RFC 9113), framed by nghttp2. A fault of one stream ends that stream alone.

#include <memory>

#include "net/http/protocol.h"
#include "net/http/stream.h"

namespace cairn::net::http {

/// The client must outlive the protocol.
[[nodiscard]] std::unique_ptr<Protocol> NewHttp2(Client* client);

}  // namespace cairn::net::http
