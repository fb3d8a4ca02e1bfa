#pragma once
// The verbs `backup`, `backup verify` and `export`.

#include <memory>

#include "cli/verb.h"

namespace cairn::cli {

void AddBackupCommands(CLI::App* app, const std::shared_ptr<Context>& context);

}  // namespace cairn::cli
