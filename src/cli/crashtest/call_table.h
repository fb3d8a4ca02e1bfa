#pragma once
// The table of calls that explains a failed run of a crash test.

#include <string>

#include "cli/crashtest/crash_points.h"

namespace cairn::cli {

/// Lists the calls under the prefix with their times and outcomes. Equal calls in a row share a line. Unless
/// `is_complete`, it has only the calls around the point, and only the keep-alives that were late or failed.
[[nodiscard]] std::string CallTable(const CrashRun& run, int endpoints, bool is_complete);

}  // namespace cairn::cli
