#pragma once
// Parses and runs one command line, for the shell and for the client's console.
//
// Options may precede the command. The name of an option's type selects further rules: a FILE or DIR may begin
// with ~/, and a TIME may be a duration (base/text/duration.h), which its variable and checks get as seconds.

#include <CLI/CLI.hpp>
#include <string>
#include <vector>

#include "cli/streams.h"

namespace cairn::cli {

/// Runs the command of `app` that `typed` names; `typed` lacks the binary's name. If no command runs, prints
/// the help, the version or the error, and sets `exit_code`. Call this only once for each app.
void ParseAndRun(CLI::App* app, const std::vector<std::string>& typed, const Streams& streams,
                 int* exit_code);

}  // namespace cairn::cli
