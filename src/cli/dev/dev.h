#pragma once
// `cairn dev`: a whole cluster in one terminal, with the page and a prompt, or in the background.

#include "cli/dev/dev_site.h"
#include "cli/streams.h"

namespace cairn::cli {

/// Runs until the user leaves, or SIGINT, SIGTERM or SIGHUP; then it stops all nodes. In the background
/// another process does that, and this returns once the cluster serves. Returns the exit code.
[[nodiscard]] int RunDev(const DevCommand& command, const Streams& streams = RealStreams());

}  // namespace cairn::cli
