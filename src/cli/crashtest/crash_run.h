#pragma once
// One run of a crash test: a new cluster, the set-up, the application with one injected fault, and the check.

#include <string>

#include "cli/crashtest/application.h"
#include "cli/crashtest/crash_points.h"
#include "cli/crashtest/run_options.h"

namespace cairn::cli {

/// Replaces `folder`, and leaves the cluster's data and all output there. Leaves no process behind.
/// `is_variant` selects the second form of the fault: `after` cuts the connections and leaves the node running,
/// `kill` leaves the leases, and `lease` revokes them at once.
/// Requires: CatchEnd, and no other thread, because it sets environment variables.
[[nodiscard]] CrashRun RunWithFault(const RunOptions& options, const CrashPoint& point,
                                    bool is_variant, const std::string& folder);

}  // namespace cairn::cli
