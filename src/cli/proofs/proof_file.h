#pragma once
// Reads, verifies and saves proof files, and parses the options that state what the user trusts.

#include <CLI/CLI.hpp>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/common/status.h"
#include "core/chain/proof.h"
#include "core/chain/proof_check.h"
#include "offline/output_file.h"

namespace cairn::cli {

/// The command-line options that determine what a proof is verified against.
struct TrustArgs {
  std::string cluster_key;
  std::vector<std::string> recoveries;       ///< Each as SLOT:HASH.
  std::string after = {};                    ///< The proof file from which an audit continues.
  std::vector<std::uint64_t> unlinked = {};  ///< The head sizes in --accept-unlinked.
};
/// Strips the byte order mark and whitespace that an argument such as "$(cat FILE)" may contain.
[[nodiscard]] std::string TrimArgument(const std::string& arg);
void AddTrustOptions(CLI::App* command, TrustArgs* args);
/// Adds --after (the proof file that an audit continues) and --accept-unlinked. Returns the former.
CLI::Option* AddAuditOptions(CLI::App* command, TrustArgs* args);
/// Parses the options; the cluster key may be empty. Returns kUsage if one is malformed. Unless
/// `is_offline`, the file of --after may also rely on the recoveries in the user's saved head.
[[nodiscard]] Result<chain::TrustAnchors> ParseTrust(const TrustArgs& args,
                                                     bool is_offline = false);
/// Like an offline ParseTrust, but defaults to the cluster file's key. Returns kUsage without one.
[[nodiscard]] Result<chain::TrustAnchors> ResolveTrust(const TrustArgs& args);

struct BackupTrust {
  chain::TrustAnchors anchors;
  std::optional<Hash> known_cluster = {};  ///< See backup::SeriesOptions.
};
/// Returns the given key, else the cluster file's, else all that this client remembers of that
/// file's cluster. The key may be empty. `config` is the value of --config.
[[nodiscard]] Result<BackupTrust> ResolveBackupTrust(const TrustArgs& args,
                                                     const std::string& config);

struct ProofFile {
  chain::Proof proof;
  chain::VerifiedProof verified;
  std::string head_comparison = {};  ///< How it relates to the user's saved head; may be empty.
  std::string author = {};           ///< The verified name of the request's author; may be empty.
};
/// Reads a proof, evidence or signatures, and undoes changes by mail or editors (text::TrimLines).
/// Returns kUsage if the file is unreadable, and kIntegrity if it is too large or not text.
[[nodiscard]] Result<std::string> ReadSignedText(const std::string& path, std::size_t max_bytes);
/// Returns kUsage if the file is unreadable, and kIntegrity if it is not a proof.
[[nodiscard]] Result<chain::Proof> ReadProof(const std::string& path);
/// Like ReadProof, but also verifies the proof.
[[nodiscard]] Result<ProofFile> OpenProof(const std::string& path,
                                          const chain::TrustAnchors& trusted);

/// Passes the file's proofs to `callback`, holding one at a time. Stops after passing an error.
void ReadProofParts(const std::string& path,
                    const std::function<void(Result<chain::Proof>)>& callback);
[[nodiscard]] Result<chain::Proof> ReadLastProofPart(const std::string& path);

/// A proof never overwrites a file, not even a proof, which could be the start of an audit or the
/// only proof of pruned changes.
inline constexpr offline::OutputKind kNewProof{.name = "a proof"};
/// For the commands that edit a proof file. They have parsed it, so its first bytes don't matter.
inline constexpr offline::OutputKind kEditedProof{.name = "a proof", .magic = ""};
/// Saves `earlier` beside `file` if `refreshed` lacks its outcome or its witnesses' signatures.
/// Returns a line that reports the copy, or "". Returns kUsage if another file has the copy's name.
[[nodiscard]] Result<std::string> KeepIfRefreshLoses(const std::string& file,
                                                     const chain::Proof& earlier,
                                                     const chain::Proof& refreshed);

/// Example: "40 blocks, signed by nodes 1, 4 and 5 of 5 members, 2026-11-23 02:04:56.000000 UTC"
[[nodiscard]] std::string HeadText(const chain::VerifiedProof& verified);

}  // namespace cairn::cli
