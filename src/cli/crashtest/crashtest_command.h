#pragma once
// Registers `cairn crashtest` and its options.

#include "cli/common/command.h"

namespace cairn::cli {

void AddCrashtest(CLI::App* app, const std::shared_ptr<Context>& context);

}  // namespace cairn::cli
