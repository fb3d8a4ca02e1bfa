#pragma once
// `cairn prove`: checks and shows proof files (core/chain/proof.h) without a cluster.

#include <CLI/CLI.hpp>
#include <string>
#include <vector>

#include "cli/proofs/proof_file.h"
#include "cli/streams.h"

namespace cairn::cli {

/// The pointer must stay valid until the parsing ends.
void AddProve(CLI::App* app, int* exit_code, const Streams& streams);

/// Runs `cairn prove verify` without further demands, and returns its exit code.
[[nodiscard]] int VerifyProofFiles(const std::vector<std::string>& files, const TrustWords& trust,
                                   bool json, const Streams& streams);

}  // namespace cairn::cli
