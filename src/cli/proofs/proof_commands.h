#pragma once
// The commands and options that ask the cluster for proofs: receipt, head, key and --receipt.

#include <CLI/CLI.hpp>
#include <memory>

#include "cli/common/command.h"
#include "cli/proofs/proof_file.h"
#include "client/head_store.h"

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

/// Returns kUsage if a new proof can't be saved as `file`.
[[nodiscard]] Status CheckProofPath(const std::string& file);
/// Returns kIntegrity if the proof lacks a recovery that the user has accepted.
[[nodiscard]] Status CheckHistoryIsCurrent(const client::HeadStore::CheckedProof& checked);
void PrintProofNotices(const Invocation& command, const client::HeadStore::CheckedProof& checked);

}  // namespace cairn::cli
