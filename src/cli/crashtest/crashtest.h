#pragma once
// Defines `cairn crashtest`, which tests an application by injecting a fault at each of its calls.

#include "cli/command.h"

namespace cairn::cli {

void AddCrashtest(CLI::App* app, const std::shared_ptr<Context>& context);

}  // namespace cairn::cli
