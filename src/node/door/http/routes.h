#pragma once
// The routes of the HTTP port. Each translates its request into an op, and the result into a reply.

#include "node/door/http/errand.h"

namespace cairn::door {

/// Starts to serve the request, without blocking.
void ServeRoute(Errand& errand);

}  // namespace cairn::door
