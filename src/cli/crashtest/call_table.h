#pragma once
// The table of calls that explains a failed run of a crash test.

#include <string>

#include "cli/crashtest/crash_points.h"

namespace cairn::cli {

enum class TableDetail : std::uint8_t {
  kCalls,  ///< The calls under the prefix around the point, and the keep-alives that were late or failed.
  kEvents,  ///< Also the events that watches have received.
  kAll,     ///< Everything from the start of the command.
};

/// Lists calls with their times and outcomes. Equal calls in a row share a line.
[[nodiscard]] std::string CallTable(const CrashRun& run, int endpoints, TableDetail detail);

}  // namespace cairn::cli
