#pragma once
// A call to one given node. Calls that may go to any node use an Exchange (exchange.h) instead.

#include "client/link/link.h"
#include "client/options.h"

namespace cairn::client {

/// Sends the call and waits for its reply until the timeout expires. Sends it at most once unless `repeat` is set.
Result<api::ReplyBody> CallDirectly(Link& link, const api::CallBody& body, bool repeat,
                                    const Options& options, const Environment& environment);

}  // namespace cairn::client
