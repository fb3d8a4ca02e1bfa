#pragma once
// Sends a call to one specific node. Calls that any node can serve use Exchange (exchange.h).

#include "client/link/link.h"
#include "client/options.h"

namespace cairn::client {

/// Sends the call and waits up to `options.timeout` for its reply. Resends it only if `repeat` is
/// set. Returns kUnavailable if the node does not reply.
Result<api::ReplyBody> CallDirectly(Link& link, const api::CallBody& body, bool repeat,
                                    const Options& options, const Environment& environment);

}  // namespace cairn::client
