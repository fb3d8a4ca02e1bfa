#pragma once
// `cairn export`: the keys of one revision and the leases, as JSON lines (docs/use/commands.md).

#include <optional>

#include "cli/invocation.h"

namespace cairn::cli {

/// `at`: nothing: the present revision. Returns the exit code. Only a complete export has its last line.
int RunExport(const Invocation& verb, std::optional<Revision> at);

}  // namespace cairn::cli
