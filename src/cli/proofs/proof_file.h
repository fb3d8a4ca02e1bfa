#pragma once
// Proof files on the command line: what the user trusts, and how a file is read and checked.

#include <CLI/CLI.hpp>
#include <cstdint>
#include <string>
#include <vector>

#include "base/common/status.h"
#include "core/chain/proof.h"
#include "core/chain/proof_check.h"

namespace cairn::cli {

/// The options that say what a proof is checked against.
struct TrustWords {
  std::string cluster_key;
  std::vector<std::string> recoveries;  ///< SLOT:HASH
  std::string after = {};               ///< The file that the auditor has kept.
  std::vector<std::uint64_t> unlinked = {};
};
/// A key from "$(cat FILE)" without the mark and the CR that the file may have.
[[nodiscard]] std::string BareWord(const std::string& word);
void AddTrust(CLI::App* verb, TrustWords* words);
/// Usage, with the form to write, if a word is wrong. There may be no key.
[[nodiscard]] Result<chain::Trusted> GivenTrust(const TrustWords& words);
/// The same with the key in the cluster file if none is given. Usage if there is none either.
[[nodiscard]] Result<chain::Trusted> TrustedOf(const TrustWords& words);

struct ProofFile {
  chain::Proof proof;
  chain::Proven proven;
  std::string memory = {};  ///< How it agrees with the head that this user remembers; may be empty.
  std::string author = {};  ///< The name that the request's author was shown to have; may be empty.
};
/// A proof, evidence or signatures, as they were before mail or an editor touched them
/// (text::BareText). Usage if the file can't be read; Integrity if it is no text.
[[nodiscard]] Result<std::string> ReadSignedText(const std::string& path, std::size_t most);
/// Usage if the file can't be read; Integrity if it is no proof.
[[nodiscard]] Result<chain::Proof> ReadProof(const std::string& path);
/// The same, and checks it.
[[nodiscard]] Result<ProofFile> OpenProof(const std::string& path, const chain::Trusted& trusted);

/// Reads a file with one proof or several. An error in the file, or in a part, is the last element.
[[nodiscard]] std::vector<Result<chain::Proof>> ReadParts(const std::string& path);

/// "40 blocks, signed by nodes 1, 4 and 5 of 5 members, 2026-11-23 02:04:56.000000 UTC"
[[nodiscard]] std::string HeadText(const chain::Proven& proven);

}  // namespace cairn::cli
