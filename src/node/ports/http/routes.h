#pragma once
// The routes of the HTTP port. Each translates its request into an op, and the result into a reply.

#include "node/ports/http/request_context.h"

namespace cairn::ports {

/// Starts to serve the request, without blocking.
void ServeRoute(RequestContext& context);

}  // namespace cairn::ports
