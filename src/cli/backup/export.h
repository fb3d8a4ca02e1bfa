#pragma once
// `cairn export`: prints one revision's keys and leases as JSON lines (docs/operate/import.md).

#include "cli/common/command.h"
#include "cli/common/invocation.h"

namespace cairn::cli {

struct ExportArgs : KeyRangeArgs {
  std::optional<Revision> at;
};

/// Prints the key or range in `args`, or all keys if there is none, and returns the exit code. The
/// final "end" line is printed only if the export is complete.
int RunExport(const Invocation& command, const ExportArgs& args);

}  // namespace cairn::cli
