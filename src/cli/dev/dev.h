#pragma once
// Implements `cairn dev`, which runs a local cluster with a web page, either in a terminal with a
// prompt or in the background.

#include "cli/common/streams.h"
#include "dev/dev_setup.h"

namespace cairn::cli {

/// Runs the cluster until the user quits or SIGINT, SIGTERM or SIGHUP arrives, then stops all nodes
/// and exits the process. With `options.background`, a child process does that, and this returns 0
/// once the cluster serves. Returns a nonzero exit code if the start fails.
[[nodiscard]] int RunDev(const dev::DevOptions& options, const Streams& streams = RealStreams());

}  // namespace cairn::cli
