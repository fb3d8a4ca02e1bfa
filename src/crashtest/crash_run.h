#pragma once
// Executes one run of a crash test: starts a new cluster, then runs the set-up, the application
// with one injected fault, and the check.

#include <string>

#include "crashtest/application.h"
#include "crashtest/crash_points.h"
#include "crashtest/run_driver.h"

namespace cairn::crashtest {

/// Recreates `folder`, and leaves the cluster's data and all output there, but no process running.
/// `is_variant` selects the fault's second form: `after` cuts the connections and leaves the node
/// running, `kill` keeps the leases, and `lease` revokes them at once. Sets environment variables.
/// Requires: process::CatchInterrupts has been called, and the process has a single thread.
[[nodiscard]] CrashRun RunWithFault(const RunOptions& options, const CrashPoint& point,
                                    bool is_variant, const std::string& folder);

}  // namespace cairn::crashtest
