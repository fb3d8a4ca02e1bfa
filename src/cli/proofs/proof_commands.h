#pragma once
// The verbs that ask the cluster for proofs: receipt, head, key.

#include <CLI/CLI.hpp>
#include <memory>

#include "cli/verb.h"

namespace cairn::cli {

void AddProofCommands(CLI::App* app, const std::shared_ptr<Context>& context);
/// Checks the path `words.receipt`, calls `put`, and saves the receipt of its write there. Returns the exit code.
int PutWithReceipt(const Invocation& verb, const Words& words,
                   int (*put)(const Invocation&, const Words&));
/// Saves a proof of the key or range as `words.file`, and prints its entries or changes. Further parts
/// get the suffixes .part2, .part3 and so on. Returns the exit code.
int GetWithProof(const Invocation& verb, const Words& words, bool of_changes);

}  // namespace cairn::cli
