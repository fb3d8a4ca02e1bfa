#pragma once
// The verbs of leases: lease grant, keep-alive, revoke, ttl and list; and lock, which runs a command
// while it holds a lock.

#include <memory>

#include "cli/verb.h"

namespace cairn::cli {

/// `context` outlives the parsing.
void AddLeaseCommands(CLI::App* app, const std::shared_ptr<Context>& context);

/// Adds the argument COMMAND, whose words are taken exactly as typed.
CLI::Option* AddCommandArgument(CLI::App* verb, std::vector<std::string>* command);

}  // namespace cairn::cli
