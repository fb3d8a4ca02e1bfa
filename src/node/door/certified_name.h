#pragma once
// The name of the [[client]] table that a request's certificate selects.
//
// A browser shows its certificate with every request, whichever page has caused it. So the certificate
// counts only if the browser says that the request comes from its user or from a page of this very server.

#include <string>

#include "base/common/status.h"
#include "net/http/message.h"

namespace cairn::door {

/// Denied, with the reason, if the certificate names nobody or does not count for this request.
/// Requires: the request has a peer.
[[nodiscard]] Result<std::string> CertifiedName(const net::http::Request& request);

}  // namespace cairn::door
