#pragma once
// `cairn key` prints the cluster key, and `cairn key recover` replaces lost signing keys.

#include "cli/common/command.h"

namespace cairn::cli {

void AddClusterKey(CLI::App* app, const std::shared_ptr<Context>& context);

}  // namespace cairn::cli
