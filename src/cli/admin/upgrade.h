#pragma once
// `cairn upgrade`: raises the cluster version to the newest one that the nodes and this program run.

#include <memory>

#include "cli/verb.h"

namespace cairn::cli {

void AddUpgrade(CLI::App* app, const std::shared_ptr<Context>& context);

}  // namespace cairn::cli
