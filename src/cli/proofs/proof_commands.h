#pragma once
// The verbs that ask the cluster for proofs: receipt, head, key.

#include <CLI/CLI.hpp>
#include <memory>

#include "cli/verb.h"

namespace cairn::cli {

void AddProofCommands(CLI::App* app, const std::shared_ptr<Context>& context);
/// Writes the receipt of the last write of this invocation into the file.
int SaveReceipt(const Invocation& verb, const std::string& file, const chain::Trusted& trusted);

}  // namespace cairn::cli
