#pragma once
// The commands that use leases: `lease grant`, `keep-alive`, `revoke`, `ttl` and `list`; `lock`,
// which runs a command while holding a lock; and `elect`, which campaigns in a leader election.
// Locks and elections use the queue of client/recipes/lock_queue.h.

#include <memory>

#include "cli/common/command.h"

namespace cairn::cli {

/// Registers all these commands with `app`.
void AddLeaseCommands(CLI::App* app, const std::shared_ptr<Context>& context);

/// Adds the positional argument COMMAND, which is stored in `command` exactly as typed.
CLI::Option* AddCommandArgument(CLI::App* subcommand, std::vector<std::string>* command);

}  // namespace cairn::cli
