#pragma once
// Registers the commands that act as clients of a running cluster, such as `cairn put`. They write
// data to standard output and all else to standard error; with --json, errors are data too.
// ExitCode in base/common/status.h defines the exit codes.

#include <CLI/CLI.hpp>

#include "cli/common/streams.h"

namespace cairn::cli {

/// Adds the client commands to `app`. A command runs while the command line is parsed, and sets
/// `exit_code`. The pointers must stay valid until parsing ends.
void AddClientCommands(CLI::App* app, GlobalOptions* global, int* exit_code,
                       Streams streams = RealStreams());

}  // namespace cairn::cli
