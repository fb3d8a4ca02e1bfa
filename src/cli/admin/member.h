#pragma once
// `cairn member`: the subcommands that list and change the members and their roles.

#include <CLI/CLI.hpp>
#include <memory>

#include "cli/command.h"

namespace cairn::cli {

void AddMemberCommands(CLI::App* app, const std::shared_ptr<Context>& context);

}  // namespace cairn::cli
