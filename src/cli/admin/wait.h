#pragma once
// `cairn wait`: blocks until the cluster is in a given state (wait_conditions.h).

#include <CLI/CLI.hpp>
#include <memory>

#include "cli/command.h"

namespace cairn::cli {

void AddWait(CLI::App* parent, const std::shared_ptr<Context>& context);

}  // namespace cairn::cli
