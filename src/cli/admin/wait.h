#pragma once
// `cairn wait`: blocks until the cluster is in a given state (wait_conditions.h).

#include <CLI/CLI.hpp>
#include <memory>

#include "cli/verb.h"

namespace cairn::cli {

void AddWait(CLI::App* app, const std::shared_ptr<Context>& context);

}  // namespace cairn::cli
