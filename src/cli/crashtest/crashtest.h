#pragma once
// `cairn crashtest`: runs an application through every crash point of its writes.

#include "cli/verb.h"

namespace cairn::cli {

void AddCrashtest(CLI::App* app, const std::shared_ptr<Context>& context);

}  // namespace cairn::cli
