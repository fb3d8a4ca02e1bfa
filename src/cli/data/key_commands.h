#pragma once
// The verbs that read and write keys: put, del, cas, txn, get, history and watch.

#include <memory>

#include "cli/verb.h"

namespace cairn::cli {

/// `context` outlives the parsing.
void AddKeyCommands(CLI::App* app, const std::shared_ptr<Context>& context);

}  // namespace cairn::cli
