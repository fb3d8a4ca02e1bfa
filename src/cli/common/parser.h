#pragma once
// Parses and runs one command line, for the binary and for the client's console.
//
// Options may precede the command. option_rules.h has the rules for their values.

#include <CLI/CLI.hpp>
#include <string>
#include <vector>

#include "cli/common/streams.h"

namespace cairn::cli {

/// Runs the command that `typed` names, which is argv without the binary. If no command runs,
/// prints the help, the version or the error, and sets `exit_code`. Call this only once per `app`.
void ParseAndRun(CLI::App* app, const std::vector<std::string>& typed, const Streams& streams,
                 int* exit_code);

}  // namespace cairn::cli
