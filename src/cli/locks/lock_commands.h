#pragma once
// `cairn lock` runs a command while holding a lock, and `cairn elect` campaigns in a leader
// election. Both use the queue of client/recipes/lock_queue.h.

#include "cli/common/command.h"

namespace cairn::cli {

void AddLockCommands(CLI::App* app, const std::shared_ptr<Context>& context);

/// Adds the positional argument COMMAND, which is stored in `command` exactly as typed.
CLI::Option* AddCommandArgument(CLI::App* subcommand, std::vector<std::string>* command);

}  // namespace cairn::cli
