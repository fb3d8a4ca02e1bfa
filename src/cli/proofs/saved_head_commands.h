#pragma once
// The subcommands of `cairn head` that need no cluster. They compare saved heads, and exchange them
// with witnesses.

#include <CLI/CLI.hpp>

#include "cli/common/streams.h"

namespace cairn::cli {

/// Adds the subcommands to `head`. The pointers must stay valid until parsing ends.
void AddSavedHeadCommands(CLI::App* head, int* exit_code, const Streams& streams);

}  // namespace cairn::cli
