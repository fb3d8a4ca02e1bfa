#pragma once
// The commands and options that ask the cluster for proofs: receipt, head, key, --proof, --receipt.

#include <CLI/CLI.hpp>
#include <memory>

#include "cli/command.h"

namespace cairn::cli {

void AddProofCommands(CLI::App* app, const std::shared_ptr<Context>& context);
/// Checks the path `args.receipt_file`, calls `put`, and saves the receipt. Returns the exit code.
int PutWithReceipt(const Invocation& command, const CommandArgs& args,
                   int (*put)(const Invocation&, const CommandArgs&));
/// Saves a proof of the key or range as `args.file`, and prints its entries, or its changes if
/// `is_history`. Further parts get the suffixes .part2, .part3 and so on. Returns the exit code.
int GetWithProof(const Invocation& command, const CommandArgs& args, bool is_history);

}  // namespace cairn::cli
