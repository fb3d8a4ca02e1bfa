#include "cli/proofs/proof_file.h"

#include <filesystem>
#include <memory>
#include <utility>

#include "base/system/shown_path.h"
#include "base/text/lines.h"
#include "base/text/mistake.h"
#include "base/text/text.h"
#include "config/cluster.h"
#include "core/chain/recovery.h"
#include "storage/files/files.h"

namespace cairn::cli {
namespace {

/// The key in the cluster file that other verbs would use; empty if there is none.
std::string ConfiguredKey() {
  const Result<std::string> path = config::FindClusterFile("");
  const Result<config::Cluster> cluster =
      path.ok() ? config::LoadCluster(path.value()) : Result<config::Cluster>(path.status());
  return cluster.ok() ? cluster->cluster_key : "";
}

/// The auditor has verified this file, so its keys and recoveries are trusted as they are.
Result<chain::Proven> OpenKept(const std::string& path) {
  const Result<chain::Proof> last = std::move(ReadParts(path).back());
  return last.ok() ? chain::CheckProof(last.value(), chain::ClaimedBy(last.value()))
                   : last.status();
}

}  // namespace

std::string BareWord(const std::string& word) {
  const Result<std::string> text = text::BareText(word);
  return text.ok() && !text->empty() ? std::string(text::Trim(text.value())) : word;
}

void AddTrust(CLI::App* verb, TrustWords* words) {
  verb->add_option("--cluster-key", words->cluster_key,
                   "the cluster's key, as `cairn key` prints it (default: $CAIRN_CLUSTER_KEY, "
                   "else the one in the cluster file)")
      ->envname("CAIRN_CLUSTER_KEY")
      ->type_name("KEY");
  verb->add_option("--accept-recovery", words->recoveries,
                   "trust the keys that `cairn restore` or `cairn recover` created in this block")
      ->type_name("SLOT:HASH")
      ->allow_extra_args(false);
}

Result<chain::Trusted> GivenTrust(const TrustWords& words) {
  const std::string key = BareWord(words.cluster_key);
  if (!key.empty() && !chain::IsOrigin(key)) {
    return Status::Usage(text::QuoteUnlessSecret(words.cluster_key, 80) +
                         " is not a cluster key: use the line that `cairn key` prints");
  }
  chain::Trusted trusted{key, {}};
  for (const std::string& word : words.recoveries) {
    const auto recovery = chain::ParseRecovery(BareWord(word));
    if (!recovery) {
      return Status::Usage(
          "--accept-recovery takes the slot and the hash of a block as SLOT:HASH, not " +
          text::QuoteUnlessSecret(word, 80));
    }
    trusted.recoveries.insert(*recovery);
  }
  if (!words.after.empty()) {
    Result<chain::Proven> kept = OpenKept(words.after);
    if (!kept.ok()) {
      return Status(kept.status().code(),
                    "--after " + words.after + ": " + kept.status().message());
    }
    trusted.kept = std::make_shared<chain::Proven>(std::move(kept).value());
    trusted.unlinked.insert(words.unlinked.begin(), words.unlinked.end());
  }
  return trusted;
}

Result<chain::Trusted> TrustedOf(const TrustWords& words) {
  Result<chain::Trusted> given = GivenTrust(words);
  if (!given.ok() || !given->cluster_key.empty()) {
    return given;
  }
  chain::Trusted trusted = std::move(given).value();
  trusted.cluster_key = ConfiguredKey();
  return trusted.cluster_key.empty()
             ? Status::Usage(
                   "verifying a proof needs the cluster key: add --cluster-key "
                   "cairn/… with the line that `cairn key` prints, or write it into the "
                   "cluster file")
             : Result<chain::Trusted>(std::move(trusted));
}

Result<std::string> ReadSignedText(const std::string& path, std::size_t most) {
  // UTF-16 takes two bytes for one.
  if (std::error_code failed; std::filesystem::file_size(path, failed) > 2 * most && !failed) {
    return Status::Integrity("the file is larger than any proof");
  }
  const Result<std::string> bytes = storage::ReadSmallFile(storage::AbsolutePath(path), 2 * most);
  if (!bytes.ok()) {
    return Status::Usage("can't read it: " + (system::IsMissingSecret(path)
                                                  ? "there is no such path"
                                                  : bytes.status().message()));
  }
  Result<std::string> text = text::BareText(bytes.value());
  if (!text.ok() && bytes->size() > 2 * chain::kMaxProofBytes) {
    return Status::Integrity("the file is larger than any proof");
  }
  return text.ok() ? std::move(text) : Status::Integrity(text.status().message());
}

Result<chain::Proof> ReadProof(const std::string& path) {
  const Result<std::string> text = ReadSignedText(path, chain::kMaxProofBytes);
  return text.ok() ? chain::ParseProof(text.value()) : text.status();
}

Result<ProofFile> OpenProof(const std::string& path, const chain::Trusted& trusted) {
  Result<chain::Proof> proof = ReadProof(path);
  if (!proof.ok()) {
    return proof.status();
  }
  Result<chain::Proven> proven = chain::CheckProof(proof.value(), trusted);
  return proven.ok() ? Result<ProofFile>({std::move(proof).value(), std::move(proven).value()})
                     : proven.status();
}

std::vector<Result<chain::Proof>> ReadParts(const std::string& path) {
  const Result<std::string> text = ReadSignedText(path, chain::kMaxAuditBytes / 2);
  if (!text.ok()) {
    return {text.status()};
  }
  std::vector<Result<chain::Proof>> parts;
  for (const std::string_view part : chain::SplitProofs(text.value())) {
    parts.push_back(part.size() > chain::kMaxProofBytes
                        ? Status::Integrity("the file is larger than any proof")
                        : chain::ParseProof(std::string(text::Trim(part)) + "\n"));
    if (!parts.back().ok()) {
      break;
    }
  }
  return parts;
}

std::string HeadText(const chain::Proven& proven) {
  std::vector<NodeId> nodes;
  nodes.reserve(proven.head.signed_at.size());
  for (const auto& [node, seconds] : proven.head.signed_at) {
    nodes.push_back(node);
  }
  return text::CountText(proven.head.head.size) + " blocks, signed by " + text::NodesText(nodes) +
         " of " + std::to_string(proven.signers.size()) +
         (proven.signers.size() == 1 ? " member, " : " members, ") +
         text::TimeText(proven.head.Time() * kSecond);
}

}  // namespace cairn::cli
