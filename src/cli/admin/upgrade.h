#pragma once
// `cairn upgrade`: raises the cluster version to a given one, or to the newest that is supported.

#include <memory>

#include "cli/verb.h"

namespace cairn::cli {

void AddUpgrade(CLI::App* app, const std::shared_ptr<Context>& context);

}  // namespace cairn::cli
