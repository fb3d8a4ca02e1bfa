#pragma once
// `cairn upgrade`: raises the cluster version to a chosen one, or to the newest that all nodes support.

#include <memory>

#include "cli/verb.h"

namespace cairn::cli {

void AddUpgrade(CLI::App* app, const std::shared_ptr<Context>& context);

}  // namespace cairn::cli
