#pragma once
// Proof files on the command line: what the user trusts, and how a file is read and checked.

#include <CLI/CLI.hpp>
#include <cstdint>
#include <functional>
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
/// Usage, with the form to write, if a word is wrong. There may be no key. Unless `is_offline`, the file
/// of --after may also have the recoveries of the remembered head.
[[nodiscard]] Result<chain::Trusted> GivenTrust(const TrustWords& words, bool is_offline = false);
/// The same with the key in the cluster file if none is given. Usage if there is none either.
[[nodiscard]] Result<chain::Trusted> TrustedOf(const TrustWords& words);
/// Returns the given key, else that of the cluster file, else the key and the recoveries that this client
/// remembers for that file. There may be no key. `config` is the value of --config.
[[nodiscard]] Result<chain::Trusted> TrustForBackup(const TrustWords& words,
                                                    const std::string& config);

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

/// Passes each proof in the file to `take`, and holds only one in memory. An error is the last call.
void ReadParts(const std::string& path, const std::function<void(Result<chain::Proof>)>& take);
[[nodiscard]] Result<chain::Proof> ReadLastPart(const std::string& path);

/// Returns kUsage if the path exists and is not an empty file. No proof replaces a file, because that
/// could be a backup, the start of an audit, or the only proof of pruned changes.
[[nodiscard]] Status CheckUnused(const std::string& file);
[[nodiscard]] Status SaveNewProof(const std::string& file, const std::string& bytes);

/// "40 blocks, signed by nodes 1, 4 and 5 of 5 members, 2026-11-23 02:04:56.000000 UTC"
[[nodiscard]] std::string HeadText(const chain::Proven& proven);

}  // namespace cairn::cli
