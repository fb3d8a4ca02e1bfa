#pragma once
// The table of calls that explains a failed run of a crash test.

#include <string>

#include "cli/crashtest/crash_points.h"

namespace cairn::cli {

enum class TableDetail : std::uint8_t {
  kCalls,   ///< Calls under the prefix, and late or failed keep-alives.
  kEvents,  ///< Also the events that watches received.
  kAll,     ///< Everything from the start of the command.
};

/// Lists calls with their times and outcomes. Consecutive equal calls share a line. Except with
/// kAll, lists only the calls around the point.
[[nodiscard]] std::string CallTable(const CrashRun& run, int endpoints, TableDetail detail);

}  // namespace cairn::cli
