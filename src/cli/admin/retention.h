#pragma once
// `cairn retain` sets which blocks the cluster keeps, and `cairn prune` deletes old blocks at once.

#include <memory>

#include "cli/command.h"

namespace cairn::cli {

void AddRetentionCommands(CLI::App* app, const std::shared_ptr<Context>& context);

}  // namespace cairn::cli
