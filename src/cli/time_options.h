#pragma once
// The arguments and options that are lengths of time.

#include <CLI/CLI.hpp>

namespace cairn::cli {

/// Lets all arguments and options of `app` and of its verbs that have the type name TIME take a duration
/// (base/text/duration.h). Their variables and checks get it as a number of seconds.
void ReadDurationsAsSeconds(CLI::App* app);

}  // namespace cairn::cli
