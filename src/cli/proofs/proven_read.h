#pragma once
// Implements --proof of `cairn get` and `cairn history`.

#include "cli/common/command.h"
#include "cli/proofs/proof_file.h"

namespace cairn::cli {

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
