#pragma once
// The commands and options that ask the cluster for proofs: receipt, head, key, --proof, --receipt.

#include <CLI/CLI.hpp>
#include <memory>

#include "cli/common/command.h"
#include "cli/proofs/proof_file.h"

namespace cairn::cli {

void AddProofCommands(CLI::App* app, const std::shared_ptr<Context>& context);

struct PutReceiptArgs {
  std::string file;
  bool no_outcome = false;
  TrustArgs trust;
};
/// Checks the path `args.file`, calls `put`, and saves the receipt. Returns the exit code.
int PutWithReceipt(const Invocation& command, const std::string& key, const PutReceiptArgs& args,
                   const std::function<int()>& put);

/// The arguments of `get` and `history` that a proof depends on.
struct ProvenReadArgs : KeyRangeArgs {
  std::string file;   ///< --proof
  Revision from = 0;  ///< Only for `history`.
  std::optional<Revision> at;
  bool hash_only = false;
  bool raw = false;  ///< Only for `get`.
  TrustArgs trust;
};
/// Saves a proof of the key or range as `args.file`, and prints its entries, or its changes if
/// `is_history`. Further parts get the suffixes .part2, .part3 and so on. Returns the exit code.
int GetWithProof(const Invocation& command, const ProvenReadArgs& args, bool is_history);

}  // namespace cairn::cli
