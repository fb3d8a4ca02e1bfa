#pragma once
// Implements `cairn help` and `cairn version`.

#include <CLI/CLI.hpp>

#include "cli/common/streams.h"

namespace cairn::cli {

/// Adds both commands. They describe `app` as it is when they run.
void AddHelp(CLI::App* app, int* exit_code, const Streams& streams);

}  // namespace cairn::cli
