#pragma once
// Defines the options of put, del, cas, txn, batch, get, history, compact and watch.

#include <memory>

#include "cli/common/command.h"

namespace cairn::cli {

void AddKeyCommands(CLI::App* app, const std::shared_ptr<Context>& context);

}  // namespace cairn::cli
