#include "cli/proofs/proof_file.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <memory>
#include <utility>

#include "base/common/return_if_error.h"
#include "base/system/redact_path.h"
#include "base/system/setting.h"
#include "base/text/input_error.h"
#include "base/text/lines.h"
#include "base/text/text.h"
#include "client/head_store.h"
#include "client/link/cluster_pin.h"
#include "config/cluster.h"
#include "config/find_cluster_file.h"
#include "core/chain/note.h"
#include "core/chain/recovery.h"
#include "offline/file_source.h"
#include "storage/files/files.h"

namespace cairn::cli {
namespace {

constexpr std::size_t kProofChunkBytes = std::size_t{1} << 20;

/// The nodes sign under names that begin with the cluster key, which is a head's first line.
bool HasWitnessSignature(const std::string& head) {
  const Result<chain::Note> note = chain::ParseNote(head);
  const std::string origin = head.substr(0, head.find('\n'));
  return note.ok() && std::ranges::any_of(note->signatures, [&](const chain::NoteSignature& line) {
           return !line.name.starts_with(origin);
         });
}

Result<config::Cluster> FindCluster(const std::string& config) {
  const Result<std::string> path = config::FindClusterFile(config);
  return path.ok() ? config::LoadCluster(path.value()) : path.status();
}

/// Verifies the file of --after. Anybody with a backup can restore it and sign such a file, so the
/// file's recoveries must be accepted too.
Result<chain::VerifiedProof> OpenAuditStart(const std::string& path, chain::TrustAnchors trusted,
                                            bool is_offline) {
  const Result<chain::Proof> last = ReadLastProofPart(path);
  Status status = last.status();
  if (status.ok()) {
    trusted.cluster_key =
        chain::ClaimedAnchors(last.value()).cluster_key;  // Audit compares the keys.
    status = is_offline
                 ? status
                 : client::HeadStore(client::StateDirectory("heads")).AddRecoveries(&trusted);
  }
  return status.ok() ? chain::CheckProof(last.value(), trusted) : status;
}

Status ProofTooLargeError() { return Status::Integrity("the file is larger than any proof"); }

Status UnreadableProofError(const std::string& path, const std::string& reason) {
  return Status::Usage("can't read it: " +
                       (system::IsSecretGivenAsPath(path) ? "there is no such path" : reason));
}

/// Appends the lines of the file's next chunk to `text`, as text::TrimLines would.
Status ReadProofChunk(const std::string& path, const backup::Source& file, text::LineReader* lines,
                      std::size_t* total, std::string* text) {
  const Result<std::string> chunk = offline::ReadSource(file, kProofChunkBytes);
  if (!chunk.ok()) {
    return UnreadableProofError(path, chunk.status().message());
  }
  *total += chunk->size();
  lines->Add(chunk.value());
  while (const std::optional<text::Line> line = lines->Next()) {
    text->append(text::Trim(line->text)).push_back('\n');
  }
  if (*total > (lines->error().ok() ? chain::kMaxAuditBytes : chain::kMaxProofBytes)) {
    return ProofTooLargeError();
  }
  return lines->error().ok() ? Status::Ok() : Status::Integrity(lines->error().message());
}

}  // namespace

std::string TrimArgument(const std::string& arg) {
  const Result<std::string> text = text::TrimLines(arg);
  return text.ok() && !text->empty() ? std::string(text::Trim(text.value())) : arg;
}

void AddTrustOptions(CLI::App* command, TrustArgs* args) {
  command
      ->add_option("--cluster-key", args->cluster_key,
                   "the cluster's key, as `cairn key` prints it (default: $CAIRN_CLUSTER_KEY, "
                   "else the one in the cluster file)")
      ->type_name("KEY");
  command
      ->add_option("--accept-recovery", args->recoveries,
                   "trust the keys that `cairn restore` or `cairn recover` created in this block")
      ->type_name("SLOT:HASH")
      ->allow_extra_args(false);
}

CLI::Option* AddAuditOptions(CLI::App* command, TrustArgs* args) {
  CLI::Option* after = command
                           ->add_option("--after", args->after,
                                        "a head or proof that you have verified; the proof must "
                                        "continue its history and keys")
                           ->type_name("FILE");
  command
      ->add_option("--accept-unlinked", args->unlinked,
                   "accept that dropped hashes leave no path from the head of this size")
      ->needs(after)
      ->type_name("SIZE")
      ->allow_extra_args(false);
  return after;
}

Result<chain::TrustAnchors> ParseTrust(const TrustArgs& args, bool is_offline) {
  const Result<std::string> given = system::ReadSetting(args.cluster_key, "CAIRN_CLUSTER_KEY");
  CAIRN_RETURN_IF_ERROR(given.status());
  const std::string key = TrimArgument(given.value());
  if (!key.empty() && !chain::IsOrigin(key)) {
    return Status::Usage(text::QuoteUnlessSecret(given.value(), 80) +
                         " is not a cluster key: use the line that `cairn key` prints");
  }
  chain::TrustAnchors trusted{key, {}};
  for (const std::string& arg : args.recoveries) {
    const auto recovery = chain::ParseRecovery(TrimArgument(arg));
    if (!recovery) {
      return Status::Usage(
          "--accept-recovery takes the slot and the hash of a block as SLOT:HASH, not " +
          text::QuoteUnlessSecret(arg, 80));
    }
    trusted.recoveries.insert(*recovery);
  }
  if (!args.after.empty()) {
    Result<chain::VerifiedProof> kept = OpenAuditStart(args.after, trusted, is_offline);
    if (!kept.ok()) {
      return Status(kept.status().code(), "--after " + args.after + ": " + kept.status().message());
    }
    trusted.kept_proof = std::make_shared<chain::VerifiedProof>(std::move(kept).value());
    trusted.unlinked_sizes.insert(args.unlinked.begin(), args.unlinked.end());
  }
  return trusted;
}

Result<chain::TrustAnchors> ResolveTrust(const TrustArgs& args) {
  Result<chain::TrustAnchors> given = ParseTrust(args, /*is_offline=*/true);
  if (!given.ok() || !given->cluster_key.empty()) {
    return given;
  }
  chain::TrustAnchors trusted = std::move(given).value();
  const Result<config::Cluster> cluster = FindCluster("");
  trusted.cluster_key = cluster.ok() ? cluster->cluster_key : "";
  return trusted.cluster_key.empty()
             ? Status::Usage(
                   "verifying a proof needs the cluster key: add --cluster-key "
                   "cairn/… with the line that `cairn key` prints, or write it into the "
                   "cluster file")
             : Result<chain::TrustAnchors>(std::move(trusted));
}

Result<BackupTrust> ResolveBackupTrust(const TrustArgs& args, const std::string& config) {
  Result<chain::TrustAnchors> given = ParseTrust(args);
  CAIRN_RETURN_IF_ERROR(given.status());
  chain::TrustAnchors trusted = std::move(given).value();
  const Result<config::Cluster> cluster = FindCluster(config);
  if (trusted.cluster_key.empty() && cluster.ok()) {
    trusted.cluster_key = cluster->cluster_key;
  }
  if (trusted.cluster_key.empty() && config::IsClusterFileExplicit(config)) {
    CAIRN_RETURN_IF_ERROR(cluster.status());  // Otherwise a misspelled path would skip the check.
  }
  if (!trusted.cluster_key.empty() || !cluster.ok()) {
    return BackupTrust{trusted};
  }
  const client::ClusterPin pin(cluster.value(), client::StateDirectory("clusters"));
  const client::HeadStore saved_heads(client::StateDirectory("heads"));
  const auto earlier = pin.Load() ? std::nullopt : pin.LoadEarlier();
  const std::optional<Hash> known = earlier ? earlier->formed : pin.Load();
  const Result<std::string> key = saved_heads.LoadClusterKey(known);
  trusted.cluster_key = key.ok() ? key.value() : "";
  CAIRN_RETURN_IF_ERROR(trusted.cluster_key.empty() ? key.status()
                                                    : saved_heads.AddRecoveries(&trusted));
  return BackupTrust{trusted, known};
}

Result<std::string> ReadSignedText(const std::string& path, std::size_t max_bytes) {
  // Indentation and CR LF make the file larger than its text.
  if (std::error_code failed; std::filesystem::file_size(path, failed) > 2 * max_bytes && !failed) {
    return ProofTooLargeError();
  }
  const Result<std::string> bytes =
      storage::ReadSmallFile(storage::AbsolutePath(path), 2 * max_bytes);
  if (!bytes.ok()) {
    return UnreadableProofError(path, bytes.status().message());
  }
  Result<std::string> text = text::TrimLines(bytes.value());
  if (!text.ok() && bytes->size() > 2 * chain::kMaxProofBytes) {
    return ProofTooLargeError();
  }
  return text.ok() ? std::move(text) : Status::Integrity(text.status().message());
}

Result<chain::Proof> ReadProof(const std::string& path) {
  const Result<std::string> text = ReadSignedText(path, chain::kMaxProofBytes);
  return text.ok() ? chain::ParseProof(text.value()) : text.status();
}

Result<ProofFile> OpenProof(const std::string& path, const chain::TrustAnchors& trusted) {
  Result<chain::Proof> proof = ReadProof(path);
  CAIRN_RETURN_IF_ERROR(proof.status());
  Result<chain::VerifiedProof> verified = chain::CheckProof(proof.value(), trusted);
  return verified.ok() ? Result<ProofFile>({std::move(proof).value(), std::move(verified).value()})
                       : verified.status();
}

void ReadProofParts(const std::string& path,
                    const std::function<void(Result<chain::Proof>)>& callback) {
  const std::string absolute = storage::AbsolutePath(path);
  if (path != "-" && ::access(path.c_str(), R_OK) != 0) {
    return callback(UnreadableProofError(
        path, errno == ENOENT ? "there is no " + absolute : storage::ErrnoText(errno)));
  }
  const backup::Source file = offline::MakeFileSource(path);
  text::LineReader lines;
  std::string text;
  for (std::size_t total = 0; !lines.ended();) {
    if (const Status read = ReadProofChunk(path, file, &lines, &total, &text); !read.ok()) {
      return callback(read);
    }
    text.erase(0, text.find_first_not_of('\n'));
    const std::vector<std::string_view> parts = chain::SplitProofs(text);
    for (const std::string_view& part : parts) {
      if (part.size() > chain::kMaxProofBytes) {
        return callback(ProofTooLargeError());
      }
      if (&part == &parts.back() && !lines.ended()) {
        break;  // The next chunk may continue this part.
      }
      Result<chain::Proof> proof = chain::ParseProof(std::string(text::Trim(part)) + "\n");
      const bool is_broken = !proof.ok();
      callback(std::move(proof));
      if (is_broken) {
        return;
      }
    }
    text.erase(0, text.size() - parts.back().size());
  }
}

Result<chain::Proof> ReadLastProofPart(const std::string& path) {
  Result<chain::Proof> last = chain::Proof();
  ReadProofParts(path, [&last](Result<chain::Proof> part) { last = std::move(part); });
  return last;
}

Result<std::string> KeepIfRefreshLoses(const std::string& file, const chain::Proof& earlier,
                                       const chain::Proof& refreshed) {
  const bool loses_outcome = earlier.statement && !refreshed.statement;
  if (!loses_outcome && !HasWitnessSignature(earlier.head)) {
    return std::string();
  }
  const std::string copy = file + (loses_outcome ? ".outcome" : ".witnessed");
  const std::string lost = loses_outcome ? "the outcome" : "the signatures of witnesses";
  const Result<chain::Proof> existing = ReadProof(copy);
  const Status saved = existing.ok() && existing.value() == earlier
                           ? Status::Ok()
                           : offline::WriteOutput(copy, kNewProof, chain::FormatProof(earlier));
  if (saved.code() == Code::kUsage) {
    return Status::Usage("the new receipt would lack " + lost +
                         ", and the earlier one can't be kept as " + copy +
                         ", which exists: move that file away");
  }
  CAIRN_RETURN_IF_ERROR(saved);
  return "the new receipt lacks " + lost + ", so the earlier receipt is kept as " + copy + "\n";
}

std::string HeadText(const chain::VerifiedProof& verified) {
  std::vector<NodeId> nodes;
  nodes.reserve(verified.head.signed_at.size());
  for (const auto& [node, seconds] : verified.head.signed_at) {
    nodes.push_back(node);
  }
  return text::CountText(verified.head.head.size) + " blocks, signed by " + text::NodesText(nodes) +
         " of " + std::to_string(verified.signers.size()) +
         (verified.signers.size() == 1 ? " member, " : " members, ") +
         text::TimeText(verified.head.MedianTime() * kSecond);
}

}  // namespace cairn::cli
