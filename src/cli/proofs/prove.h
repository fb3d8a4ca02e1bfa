#pragma once
// Verifies and shows proof files (core/chain/proof.h) offline, for `cairn verify` and `prove`.

#include <CLI/CLI.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cli/common/streams.h"
#include "cli/proofs/proof_file.h"
#include "core/chain/demands.h"

namespace cairn::cli {

struct ProveArgs {
  std::string command;  ///< The command's name in messages, such as "verify".
  std::vector<std::string> files;
  TrustArgs trust;
  bool json = false;
  std::string head_file;
  // What the proofs must show.
  chain::Demands demands;
  std::optional<std::string> key;
  std::string value_file;
  Result<std::string> value = std::string();  ///< Read once, because the file may be a pipe.
  std::optional<Slot> slot;
  std::optional<std::uint64_t> max_age;  ///< In seconds.
  std::optional<std::string> witness;
  std::optional<std::string> author;
  std::vector<std::string> accepted_changes;
  std::vector<std::string> accepted_gaps;
  bool is_unverified = false;  ///< `prove show` trusts the keys that the file itself names.
};

/// Adds the options that apply only to proofs, and returns them.
std::vector<CLI::Option*> AddProofOptions(CLI::App* command, ProveArgs* args);
/// Prints a verdict for each proof, and returns the exit code.
[[nodiscard]] int VerifyProofs(ProveArgs args, const Streams& streams);

/// Adds `cairn prove`. `exit_code` must stay valid until parsing ends.
void AddProve(CLI::App* app, int* exit_code, const Streams& streams);

}  // namespace cairn::cli
