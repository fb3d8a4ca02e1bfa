#pragma once
// `cairn export`: the keys of one revision and the leases, as JSON lines (docs/reference/backups.md).

#include "cli/invocation.h"
#include "cli/verb.h"

namespace cairn::cli {

/// Prints the key or range in `words`, or all keys if it names none. Returns the exit code. Only a complete
/// export has its last line.
int RunExport(const Invocation& verb, const Words& words);

}  // namespace cairn::cli
