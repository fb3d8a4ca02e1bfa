#pragma once
// Maps a request's client certificate to the name of a [[client]] table.
//
// A browser sends its certificate with every request, whichever page caused it. So the certificate
// counts only if the browser reports that its user or a page of this server made the request.

#include <string>

#include "base/common/status.h"
#include "net/http/message.h"

namespace cairn::ports {

/// Returns kDenied, with the reason, if the certificate names no client or does not count for this
/// request. Requires: `request.peer` is not null.
[[nodiscard]] Result<std::string> CertifiedName(const net::http::Request& request);

}  // namespace cairn::ports
