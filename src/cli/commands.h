#pragma once
// The client's one-shot verbs, `cairn put get del status chain fault bench`.
// Data goes to standard output, everything else to standard error. With --json, errors are data,
// too. Exit codes are those of base/common/status.h.

#include <CLI/CLI.hpp>
#include <cstddef>
#include <functional>
#include <iosfwd>
#include <optional>
#include <string>

#include "cli/streams.h"

namespace cairn::cli {

/// Adds the client's verbs to the program. A verb runs while the command line is parsed, and sets
/// `exit_code`. The pointers must stay valid until the parsing ends.
void AddClientCommands(CLI::App* app, GlobalOptions* global, int* exit_code,
                       Streams streams = RealStreams());

/// Runs `cairn verify --cluster`. The program itself defines this verb, because without --cluster
/// it checks a directory. Returns the exit code.
[[nodiscard]] int RunVerifyCluster(GlobalOptions global, bool full,
                                   Streams streams = RealStreams());

}  // namespace cairn::cli
