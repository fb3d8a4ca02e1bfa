#pragma once
// `cairn retain` and `cairn prune`: which blocks the cluster keeps.

#include <memory>

#include "cli/verb.h"

namespace cairn::cli {

void AddRetentionCommands(CLI::App* app, const std::shared_ptr<Context>& context);

}  // namespace cairn::cli
