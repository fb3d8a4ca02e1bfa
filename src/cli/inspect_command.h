#pragma once
// `cairn inspect DIR` prints the ballots and the newest blocks on a stopped node's disk.

#include <CLI/CLI.hpp>

#include "cli/common/streams.h"

namespace cairn::cli {

/// Adds the command. `exit_code` must stay valid until parsing ends.
void AddInspect(CLI::App* app, int* exit_code, const Streams& streams);

}  // namespace cairn::cli
