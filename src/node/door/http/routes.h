#pragma once
// The paths that a node serves over HTTP. Each translates its request into an op, and the result into JSON.

#include "node/door/http/errand.h"

namespace cairn::door {

/// Begins to serve the request, and waits for nothing.
void ServeRoute(Errand& errand);

}  // namespace cairn::door
