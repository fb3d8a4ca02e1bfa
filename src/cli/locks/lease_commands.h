#pragma once
// `cairn lease`, with its subcommands `grant`, `keep-alive`, `revoke`, `ttl` and `list`.

#include <memory>

#include "cli/common/command.h"

namespace cairn::cli {

void AddLeaseCommands(CLI::App* app, const std::shared_ptr<Context>& context);

/// Like AddCommand, but always opens its own client, and prints no hint about the cluster file.
CLI::App* AddLeaseSubcommand(CLI::App* app, const std::shared_ptr<Context>& context,
                             const std::string& name, const std::string& description,
                             const std::function<int(const Invocation&)>& run);

}  // namespace cairn::cli
