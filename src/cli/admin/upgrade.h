#pragma once
// `cairn upgrade`: raises the cluster version to a given one, or to the newest that is supported.

#include <memory>

#include "cli/command.h"

namespace cairn::cli {

void AddUpgrade(CLI::App* parent, const std::shared_ptr<Context>& context);

}  // namespace cairn::cli
