#include "client/head_store.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <system_error>
#include <utility>

#include "base/common/return_if_error.h"
#include "base/system/clock.h"
#include "base/system/file.h"
#include "base/system/ownership.h"
#include "core/chain/demands.h"
#include "core/chain/head.h"
#include "core/chain/known_head.h"

namespace cairn::client {
namespace {

namespace fs = std::filesystem;

/// Releases up to 0.6.0 create this file after a membership change. It is newer than `head`.
constexpr const char* kLegacyHeadFile = "/head-v4";

Status UnusableFileError(const std::string& path, const std::string& why) {
  return Status::Other(
      "can't use " + path + ", which stores the last verified head of this cluster: " + why +
      "; fix the file, or delete it to treat the cluster as new" + system::AdviceIfRootOwns(path));
}

/// Returns an empty string if the file does not exist.
Result<std::string> ReadStateFile(const std::string& path) {
  const system::FileDescriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file.valid()) {
    return errno == ENOENT || errno == ENOTDIR
               ? Result<std::string>("")
               : UnusableFileError(path, std::generic_category().message(errno));
  }
  Result<std::string> bytes = system::ReadAll(file.get(), chain::kMaxProofBytes);
  return !bytes.ok()             ? UnusableFileError(path, bytes.status().message())
         : bytes.value().empty() ? UnusableFileError(path, "it is empty")
                                 : std::move(bytes);
}

/// Replaces the file atomically.
std::error_code WriteStateFile(const std::string& path, std::string_view bytes) {
  std::error_code failed = system::CreateDirectoriesForOwner(fs::path(path).parent_path());
  // Several clients may write at once, so each uses its own temporary name.
  const std::string temp_path = path + "." + std::to_string(system::RandomBits());
  const auto error = failed ? system::FileError() : system::ReplaceFile(path, temp_path, bytes);
  if (error.error_number != 0 && error.step != system::FileError::Step::kSyncDirectory) {
    failed.assign(error.error_number, std::generic_category());
    ::unlink(temp_path.c_str());
  }
  system::ChownToFolderOwner(path);
  return failed;
}

std::string DescribeHeadSizes(const HeadStore::Comparison& stored,
                              const chain::VerifiedProof& verified) {
  return "the cluster shows a history of " + std::to_string(verified.head.head.size) +
         " blocks, and you have seen one of " + std::to_string(stored.size);
}

std::string DescribeRestore(Slot slot) {
  return "the cluster was restored to slot " + std::to_string(slot);
}

Status ForkError(const HeadStore::Comparison& stored, const chain::VerifiedProof& verified) {
  return Status::Integrity(
      DescribeHeadSizes(stored, verified) + " that excludes it: somebody rewrote the history" +
      (stored.evidence_path.empty() ? "" : "; the evidence is in " + stored.evidence_path));
}

/// Also checks the proof's keys against the stored head.
Status CheckNotAbandoned(const chain::VerifiedProof& stored, HeadStore::CheckedProof* checked) {
  const Slot by_recoveries = std::exchange(checked->verified.abandoned_at, 0);
  Status status = chain::CheckAgainstKnownHead(stored, checked->proof, &checked->verified);
  if (status.ok() && checked->verified.abandoned_at != 0) {
    return Status::Integrity(
        "the nodes serve a history that was abandoned at slot " +
        std::to_string(checked->verified.abandoned_at) +
        ", according to the head that you know: connect to the restored cluster, or set "
        "XDG_STATE_HOME=/dev/null to get a proof of the abandoned history");
  }
  checked->verified.abandoned_at = by_recoveries;
  return status;
}

}  // namespace

void HeadStore::CheckedProof::AddNotice(const std::string& lines) {
  if (notices.find(lines) == std::string::npos) {
    notices += (notices.empty() ? "" : "\n") + lines;
  }
}

HeadStore::Lock::Lock(const HeadStore& store, const std::string& cluster_key) : store_(store) {
  if (store.locked_ || store.directory_.empty()) {
    return;
  }
  const std::string folder = store.ClusterDirectory(cluster_key);
  (void)system::CreateDirectoriesForOwner(folder);
  file_ = ::open((folder + "/lock").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  system::ChownToFolderOwner(folder + "/lock");
  while (file_ >= 0 && ::flock(file_, LOCK_EX) != 0 && errno == EINTR) {
  }
  store.locked_ = file_ >= 0;
}

HeadStore::Lock::~Lock() {
  if (file_ >= 0) {
    ::close(file_);
    store_.locked_ = false;
  }
}

std::string HeadStore::WriteOrWarn(const std::string& path, const std::string& bytes,
                                   const std::string& effect) const {
  if (directory_.empty()) {
    return "warning: neither $HOME nor $XDG_STATE_HOME is an absolute path, so " + effect;
  }
  const std::error_code failed = WriteStateFile(path, bytes);
  // A user who sets XDG_STATE_HOME=/dev/null has chosen to store nothing.
  return !failed || directory_.starts_with("/dev/null/")
             ? ""
             : "warning: can't write " + path + " (" + failed.message() + "), so " + effect +
                   "; fix that, or set $XDG_STATE_HOME to a writable directory";
}

std::string HeadStore::ClusterDirectory(const std::string& cluster_key) const {
  return directory_ + "/" + cluster_key.substr(cluster_key.find('/') + 1);
}

std::string HeadStore::HeadPath(const std::string& cluster_key) const {
  const std::string folder = ClusterDirectory(cluster_key);
  std::error_code ignored;
  return folder + (fs::exists(folder + kLegacyHeadFile, ignored) ? kLegacyHeadFile : "/head");
}

Result<std::string> HeadStore::LoadClusterKey(const std::optional<Hash>& formed) const {
  if (directory_.empty() || !formed) {
    return std::string();
  }
  const std::string path = directory_ + "/" + formed->Hex() + ".key";
  Result<std::string> key = ReadStateFile(path);
  const bool usable = !key.ok() || key.value().empty() || chain::IsOrigin(key.value());
  return usable ? std::move(key) : UnusableFileError(path, "it holds no cluster key");
}

std::uint64_t HeadStore::HeadSize(const std::string& cluster_key) const {
  const Result<std::optional<StoredHead>> stored = Load(cluster_key);
  return stored.ok() && stored.value() ? stored.value()->verified.head.head.size : 0;
}

Result<HeadStore::CheckedProof> HeadStore::Verify(const std::optional<Hash>& formed,
                                                  chain::TrustAnchors trusted,
                                                  const std::string& file) const {
  Result<chain::Proof> proof = chain::ParseProof(file);
  CAIRN_RETURN_IF_ERROR(proof.status());
  if (trusted.cluster_key.empty()) {
    Result<std::string> key = LoadClusterKey(formed);
    CAIRN_RETURN_IF_ERROR(key.status());
    trusted.cluster_key = std::move(key).value();
  }
  const bool first_use = trusted.cluster_key.empty();
  if (first_use) {
    trusted.cluster_key = chain::ClaimedAnchors(proof.value()).cluster_key;
  }
  const Result<std::optional<StoredHead>> stored = Load(trusted.cluster_key);
  CAIRN_RETURN_IF_ERROR(stored.status());
  if (stored.value()) {
    // The user had accepted these recoveries when the head was stored.
    trusted.recoveries.merge(chain::ClaimedAnchors(stored.value()->proof).recoveries);
  }
  Result<chain::VerifiedProof> verified = chain::CheckProof(proof.value(), trusted);
  CAIRN_RETURN_IF_ERROR(verified.status());
  const Result<std::string> notices =
      SetAsideTruncatedHeads(proof.value(), trusted, stored.value());
  const Result<Comparison> compared =
      notices.ok() ? Compare(proof.value(), verified.value()) : notices.status();
  CAIRN_RETURN_IF_ERROR(compared.status());
  if (compared->relation == chain::HeadRelation::kForked) {
    return ForkError(compared.value(), verified.value());
  }
  CheckedProof checked{std::move(proof).value(), std::move(verified).value(), first_use,
                       notices.value()};
  const bool is_stored = stored.value() && notices->empty();  // A restore may have set it aside.
  if (const Status current =
          is_stored ? CheckNotAbandoned(stored.value()->verified, &checked) : Status::Ok();
      !current.ok()) {
    return Status::Integrity(current.message() + "; that head is in " +
                             HeadPath(trusted.cluster_key));
  }
  // The caller decides, because a backup job may accept a recovery that a later restore has undone.
  if (const Status current = chain::CheckNotRecovered(checked.verified);
      !current.ok() && notices->empty() &&
      (checked.verified.abandoned_at != 0 || checked.proof.statement)) {
    checked.AddNotice("the proof lacks a recovery that you have accepted: " + current.message());
    checked.lacks_recovery = true;
  }
  // Store a key that the user gave too, so that backups can be verified without repeating it.
  if (const Result<std::string> key = LoadClusterKey(formed); formed && key.ok() && key->empty()) {
    const std::string warning =
        WriteOrWarn(directory_ + "/" + formed->Hex() + ".key", trusted.cluster_key,
                    "the next command will accept any cluster key");
    checked.AddNotice(first_use ? warning : "");
  }
  return checked;
}

Result<std::string> HeadStore::SetAsideTruncatedHeads(const chain::Proof& proof,
                                                      const chain::TrustAnchors& trusted,
                                                      std::optional<StoredHead> stored) const {
  std::string notices;
  // Once `head-v4` is set aside, `head` becomes the stored head and needs the same check.
  for (int file = 0; file < 2 && stored; ++file) {
    const auto restored = chain::FindRestoredSlot(proof, trusted, stored->proof, stored->verified);
    if (!restored) {
      break;
    }
    const Result<std::string> notice = SetAside(*stored, *restored);
    Result<std::optional<StoredHead>> next =
        notice.ok() ? Load(trusted.cluster_key) : notice.status();
    CAIRN_RETURN_IF_ERROR(next.status());
    notices = notices.empty() ? notice.value() : notices;
    stored = std::move(next).value();
  }
  return notices;
}

Result<std::string> HeadStore::SetAside(const StoredHead& stored, Slot restored) const {
  const chain::Head& head = stored.verified.head.head;
  const std::string folder = ClusterDirectory(head.origin);
  const std::string evidence_path = folder + "/lost-" + std::to_string(head.size) + "-" +
                                    std::to_string(stored.verified.block.time);
  const Lock lock(*this, head.origin);
  // Another client may have done this a moment ago.
  std::error_code failed;
  const std::string path = HeadPath(head.origin);
  if (!fs::exists(evidence_path, failed) || HeadSize(head.origin) == head.size) {
    fs::rename(path, evidence_path, failed);
    system::SyncParentDirectory(evidence_path);
  }
  if (failed) {
    return UnusableFileError(path, "it can't be renamed: " + failed.message());
  }
  return DescribeRestore(restored) + ", and you have seen a history of " +
         std::to_string(head.size) + " blocks; the evidence of what was lost is in " +
         evidence_path;
}

std::string HeadStore::DescribeRestoreBetween(const chain::Proof& proof,
                                              const chain::VerifiedProof& verified,
                                              const chain::TrustAnchors& trusted) const {
  const Result<std::optional<StoredHead>> loaded = Load(verified.head.head.origin);
  if (!loaded.ok() || !loaded.value()) {
    return "";
  }
  const StoredHead& stored = *loaded.value();
  if (const auto slot = chain::FindRestoredSlot(proof, trusted, stored.proof, stored.verified)) {
    return DescribeRestore(*slot) + " after the head that you know";
  }
  const auto slot =
      chain::FindRestoredSlot(stored.proof, chain::ClaimedAnchors(stored.proof), proof, verified);
  return !slot ? ""
               : DescribeRestore(*slot) + " since: this block " +
                     (proof.slot > *slot ? "is lost" : "was kept");
}

Result<std::optional<HeadStore::StoredHead>> HeadStore::Load(const std::string& cluster_key) const {
  const std::string path = HeadPath(cluster_key);
  const Result<std::string> bytes = directory_.empty() ? std::string() : ReadStateFile(path);
  CAIRN_RETURN_IF_ERROR(bytes.status());
  if (bytes.value().empty()) {
    return std::optional<StoredHead>();
  }
  Result<chain::Proof> proof = chain::ParseProof(bytes.value());
  if (!proof.ok()) {
    return UnusableFileError(path, proof.status().message());
  }
  // The user had accepted the head's recoveries when it was stored.
  chain::TrustAnchors trusted = chain::ClaimedAnchors(proof.value());
  trusted.cluster_key = cluster_key;
  Result<chain::VerifiedProof> verified = chain::CheckProof(proof.value(), trusted);
  if (!verified.ok()) {
    return UnusableFileError(path, verified.status().message());
  }
  return std::optional(StoredHead{std::move(proof).value(), std::move(verified).value()});
}

Status HeadStore::AddRecoveries(chain::TrustAnchors* trusted) const {
  const Result<std::optional<StoredHead>> stored = Load(trusted->cluster_key);
  if (stored.ok() && stored.value()) {
    trusted->recoveries.merge(chain::ClaimedAnchors(stored.value()->proof).recoveries);
  }
  return stored.status();
}

Result<HeadStore::Comparison> HeadStore::Compare(const chain::Proof& proof,
                                                 const chain::VerifiedProof& verified) const {
  const Result<std::optional<StoredHead>> loaded = Load(verified.head.head.origin);
  CAIRN_RETURN_IF_ERROR(loaded.status());
  const std::optional<StoredHead>& stored = loaded.value();
  if (!stored) {
    return Comparison{};
  }
  const std::uint64_t size = stored->verified.head.head.size;
  const std::uint64_t other = verified.head.head.size;
  const bool newer = size <= other;
  Comparison comparison{size, newer ? chain::CompareHeads(stored->verified, verified)
                                    : chain::CompareHeads(verified, stored->verified)};
  if (comparison.relation == chain::HeadRelation::kForked) {
    const std::string path = ClusterDirectory(verified.head.head.origin) + "/fork-" +
                             std::to_string(std::min(size, other)) + "-" +
                             std::to_string(std::max(size, other));
    const chain::ForkEvidence fork = newer ? chain::ForkEvidence{stored->proof, proof}
                                           : chain::ForkEvidence{proof, stored->proof};
    comparison.evidence_path = WriteStateFile(path, chain::FormatFork(fork)) ? "" : path;
  }
  return comparison;
}

Status HeadStore::Update(const chain::Proof& proof, const chain::VerifiedProof& verified,
                         std::string* warning) const {
  const std::string& origin = verified.head.head.origin;
  // Without the lock, a concurrent client could replace a larger head with a smaller one.
  const Lock lock(*this, origin);
  const Result<Comparison> compared = Compare(proof, verified);
  CAIRN_RETURN_IF_ERROR(compared.status());
  const Comparison& stored = compared.value();
  if (stored.relation == chain::HeadRelation::kForked) {
    return ForkError(stored, verified);
  }
  const std::string sizes = DescribeHeadSizes(stored, verified);
  if (stored.size > verified.head.head.size) {
    return Status::Unavailable(sizes +
                               ": the node is behind, or is withholding blocks; ask another node");
  }
  if (stored.size != 0 && stored.relation == chain::HeadRelation::kUnknown) {
    return Status::Usage(sizes + ", and the proof does not compare them");
  }
  if (stored.relation != chain::HeadRelation::kSame) {
    chain::Proof head = proof;
    head.request.reset();
    std::string problem =
        WriteOrWarn(HeadPath(origin), FormatProof(head),
                    stored.size == 0 ? "the check for a rewritten history is off"
                                     : "the check for a rewritten history covers only the first " +
                                           std::to_string(stored.size) + " blocks");
    if (warning != nullptr) {
      *warning = std::move(problem);
    }
  }
  return Status::Ok();
}

}  // namespace cairn::client
