#pragma once
// The verb `wait`.

#include <CLI/CLI.hpp>
#include <memory>

#include "cli/verb.h"

namespace cairn::cli {

void AddWait(CLI::App* app, const std::shared_ptr<Context>& context);

}  // namespace cairn::cli
