#pragma once
// `cairn upgrade`: raises the cluster version to the one of this program.

#include <memory>

#include "cli/verb.h"

namespace cairn::cli {

void AddUpgrade(CLI::App* app, const std::shared_ptr<Context>& context);

}  // namespace cairn::cli
