#include "client/head_memory.h"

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
constexpr const char* kRegroupedHead = "/head-v4";

Status Unusable(const std::string& path, const std::string& why) {
  return Status::Other(
      "can't use " + path + ", which stores the last verified head of this cluster: " + why +
      "; fix the file, or delete it to treat the cluster as new" + system::AdviceIfRootOwns(path));
}

/// Returns an empty string if the file does not exist.
Result<std::string> Read(const std::string& path) {
  const system::FileDescriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file.valid()) {
    return errno == ENOENT || errno == ENOTDIR
               ? Result<std::string>("")
               : Unusable(path, std::generic_category().message(errno));
  }
  Result<std::string> bytes = system::ReadAll(file.get(), chain::kMaxProofBytes);
  return !bytes.ok()             ? Unusable(path, bytes.status().message())
         : bytes.value().empty() ? Unusable(path, "it is empty")
                                 : std::move(bytes);
}

/// Replaces the file atomically.
std::error_code Write(const std::string& path, std::string_view bytes) {
  std::error_code failed = system::CreateDirectoriesForOwner(fs::path(path).parent_path());
  // Several clients may write at once, so each uses its own temporary name.
  const std::string draft = path + "." + std::to_string(system::RandomBits());
  const auto error = failed ? system::FileError() : system::ReplaceFile(path, draft, bytes);
  if (error.number != 0 && error.step != system::FileError::Step::kSyncDirectory) {
    failed.assign(error.number, std::generic_category());
    ::unlink(draft.c_str());
  }
  system::GiveToFolderOwner(path);
  return failed;
}

std::string SizesText(const HeadMemory::Comparison& known, const chain::Proven& proven) {
  return "the cluster shows a history of " + std::to_string(proven.head.head.size) +
         " blocks, and you have seen one of " + std::to_string(known.size);
}

std::string RestoredText(Slot slot) {
  return "the cluster was restored to slot " + std::to_string(slot);
}

Status ForkStatus(const HeadMemory::Comparison& known, const chain::Proven& proven) {
  return Status::Integrity(
      SizesText(known, proven) + " that excludes it: somebody rewrote the history" +
      (known.evidence.empty() ? "" : "; the evidence is in " + known.evidence));
}

/// Also checks the proof's keys against the stored head.
Status CheckNotAbandoned(const chain::Proven& known, HeadMemory::Met* met) {
  const Slot by_recoveries = std::exchange(met->proven.abandoned, 0);
  Status status = chain::CheckAgainstKnownHead(known, met->proof, &met->proven);
  if (status.ok() && met->proven.abandoned != 0) {
    return Status::Integrity(
        "the nodes serve a history that was abandoned at slot " +
        std::to_string(met->proven.abandoned) +
        ", according to the head that you know: connect to the restored cluster, or set "
        "XDG_STATE_HOME=/dev/null to get a proof of the abandoned history");
  }
  met->proven.abandoned = by_recoveries;
  return status;
}

}  // namespace

void HeadMemory::Met::AddNews(const std::string& lines) {
  if (news.find(lines) == std::string::npos) {
    news += (news.empty() ? "" : "\n") + lines;
  }
}

HeadMemory::Lock::Lock(const HeadMemory& memory, const std::string& cluster_key) : memory_(memory) {
  if (memory.locked_ || memory.directory_.empty()) {
    return;
  }
  const std::string folder = memory.FolderOf(cluster_key);
  (void)system::CreateDirectoriesForOwner(folder);
  file_ = ::open((folder + "/lock").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  system::GiveToFolderOwner(folder + "/lock");
  while (file_ >= 0 && ::flock(file_, LOCK_EX) != 0 && errno == EINTR) {
  }
  memory.locked_ = file_ >= 0;
}

HeadMemory::Lock::~Lock() {
  if (file_ >= 0) {
    ::close(file_);
    memory_.locked_ = false;
  }
}

std::string HeadMemory::Store(const std::string& path, const std::string& bytes,
                              const std::string& effect) const {
  if (directory_.empty()) {
    return "warning: neither $HOME nor $XDG_STATE_HOME is an absolute path, so " + effect;
  }
  const std::error_code failed = Write(path, bytes);
  // A user who sets XDG_STATE_HOME=/dev/null has chosen to store nothing.
  return !failed || directory_.starts_with("/dev/null/")
             ? ""
             : "warning: can't write " + path + " (" + failed.message() + "), so " + effect +
                   "; fix that, or set $XDG_STATE_HOME to a writable directory";
}

std::string HeadMemory::FolderOf(const std::string& cluster_key) const {
  return directory_ + "/" + cluster_key.substr(cluster_key.find('/') + 1);
}

std::string HeadMemory::PathOf(const std::string& cluster_key) const {
  const std::string folder = FolderOf(cluster_key);
  std::error_code ignored;
  return folder + (fs::exists(folder + kRegroupedHead, ignored) ? kRegroupedHead : "/head");
}

Result<std::string> HeadMemory::KeyOf(const std::optional<Hash>& formed) const {
  if (directory_.empty() || !formed) {
    return std::string();
  }
  const std::string path = directory_ + "/" + formed->Hex() + ".key";
  Result<std::string> key = Read(path);
  const bool usable = !key.ok() || key.value().empty() || chain::IsOrigin(key.value());
  return usable ? std::move(key) : Unusable(path, "it holds no cluster key");
}

std::uint64_t HeadMemory::SizeOf(const std::string& cluster_key) const {
  const Result<std::optional<Known>> known = Recall(cluster_key);
  return known.ok() && known.value() ? known.value()->proven.head.head.size : 0;
}

Result<HeadMemory::Met> HeadMemory::Check(const std::optional<Hash>& formed, chain::Trusted trusted,
                                          const std::string& file) const {
  Result<chain::Proof> proof = chain::ParseProof(file);
  CAIRN_RETURN_IF_ERROR(proof.status());
  if (trusted.cluster_key.empty()) {
    Result<std::string> key = KeyOf(formed);
    CAIRN_RETURN_IF_ERROR(key.status());
    trusted.cluster_key = std::move(key).value();
  }
  const bool first_use = trusted.cluster_key.empty();
  if (first_use) {
    trusted.cluster_key = chain::ClaimedBy(proof.value()).cluster_key;
  }
  const Result<std::optional<Known>> known = Recall(trusted.cluster_key);
  CAIRN_RETURN_IF_ERROR(known.status());
  if (known.value()) {
    // The user had accepted these recoveries when the head was stored.
    trusted.recoveries.merge(chain::ClaimedBy(known.value()->proof).recoveries);
  }
  Result<chain::Proven> proven = chain::CheckProof(proof.value(), trusted);
  CAIRN_RETURN_IF_ERROR(proven.status());
  const Result<std::string> news = SetAsideWhatIsCut(proof.value(), trusted, known.value());
  const Result<Comparison> compared =
      news.ok() ? Compare(proof.value(), proven.value()) : news.status();
  CAIRN_RETURN_IF_ERROR(compared.status());
  if (compared->kinship == chain::Kinship::kForked) {
    return ForkStatus(compared.value(), proven.value());
  }
  Met met{std::move(proof).value(), std::move(proven).value(), first_use, news.value()};
  const bool is_remembered = known.value() && news->empty();  // A restore may have set it aside.
  if (const Status current =
          is_remembered ? CheckNotAbandoned(known.value()->proven, &met) : Status::Ok();
      !current.ok()) {
    return Status::Integrity(current.message() + "; that head is in " +
                             PathOf(trusted.cluster_key));
  }
  // The caller decides, because a backup job may accept a recovery that a later restore has undone.
  if (const Status current = chain::CheckNotRecovered(met.proven);
      !current.ok() && news->empty() && (met.proven.abandoned != 0 || met.proof.statement)) {
    met.AddNews("the proof lacks a recovery that you have accepted: " + current.message());
    met.lacks_recovery = true;
  }
  // Store a key that the user gave too, so that backups can be verified without repeating it.
  if (const Result<std::string> key = KeyOf(formed); formed && key.ok() && key->empty()) {
    const std::string warning =
        Store(directory_ + "/" + formed->Hex() + ".key", trusted.cluster_key,
              "the next command will accept any cluster key");
    met.AddNews(first_use ? warning : "");
  }
  return met;
}

Result<std::string> HeadMemory::SetAsideWhatIsCut(const chain::Proof& proof,
                                                  const chain::Trusted& trusted,
                                                  std::optional<Known> known) const {
  std::string news;
  // Once `head-v4` is set aside, `head` becomes the stored head and needs the same check.
  for (int file = 0; file < 2 && known; ++file) {
    const auto restored = chain::RestoredBelow(proof, trusted, known->proof, known->proven);
    if (!restored) {
      break;
    }
    const Result<std::string> words = SetAside(*known, *restored);
    Result<std::optional<Known>> next = words.ok() ? Recall(trusted.cluster_key) : words.status();
    CAIRN_RETURN_IF_ERROR(next.status());
    news = news.empty() ? words.value() : news;
    known = std::move(next).value();
  }
  return news;
}

Result<std::string> HeadMemory::SetAside(const Known& known, Slot restored) const {
  const chain::Head& head = known.proven.head.head;
  const std::string folder = FolderOf(head.origin);
  const std::string evidence =
      folder + "/lost-" + std::to_string(head.size) + "-" + std::to_string(known.proven.block.time);
  const Lock lock(*this, head.origin);
  // Another client may have done this a moment ago.
  std::error_code failed;
  const std::string path = PathOf(head.origin);
  if (!fs::exists(evidence, failed) || SizeOf(head.origin) == head.size) {
    fs::rename(path, evidence, failed);
    system::SyncName(evidence);
  }
  if (failed) {
    return Unusable(path, "it can't be renamed: " + failed.message());
  }
  return RestoredText(restored) + ", and you have seen a history of " + std::to_string(head.size) +
         " blocks; the evidence of what was lost is in " + evidence;
}

std::string HeadMemory::RestoreBetween(const chain::Proof& proof, const chain::Proven& proven,
                                       const chain::Trusted& trusted) const {
  const Result<std::optional<Known>> recalled = Recall(proven.head.head.origin);
  if (!recalled.ok() || !recalled.value()) {
    return "";
  }
  const Known& known = *recalled.value();
  if (const auto slot = chain::RestoredBelow(proof, trusted, known.proof, known.proven)) {
    return RestoredText(*slot) + " after the head that you know";
  }
  const auto slot = chain::RestoredBelow(known.proof, chain::ClaimedBy(known.proof), proof, proven);
  return !slot ? ""
               : RestoredText(*slot) + " since: this block " +
                     (proof.slot > *slot ? "is lost" : "was kept");
}

Result<std::optional<HeadMemory::Known>> HeadMemory::Recall(const std::string& cluster_key) const {
  const std::string path = PathOf(cluster_key);
  const Result<std::string> bytes = directory_.empty() ? std::string() : Read(path);
  CAIRN_RETURN_IF_ERROR(bytes.status());
  if (bytes.value().empty()) {
    return std::optional<Known>();
  }
  Result<chain::Proof> proof = chain::ParseProof(bytes.value());
  if (!proof.ok()) {
    return Unusable(path, proof.status().message());
  }
  // The user had accepted the head's recoveries when it was stored.
  chain::Trusted trusted = chain::ClaimedBy(proof.value());
  trusted.cluster_key = cluster_key;
  Result<chain::Proven> proven = chain::CheckProof(proof.value(), trusted);
  if (!proven.ok()) {
    return Unusable(path, proven.status().message());
  }
  return std::optional(Known{std::move(proof).value(), std::move(proven).value()});
}

Status HeadMemory::AddRecoveries(chain::Trusted* trusted) const {
  const Result<std::optional<Known>> known = Recall(trusted->cluster_key);
  if (known.ok() && known.value()) {
    trusted->recoveries.merge(chain::ClaimedBy(known.value()->proof).recoveries);
  }
  return known.status();
}

Result<HeadMemory::Comparison> HeadMemory::Compare(const chain::Proof& proof,
                                                   const chain::Proven& proven) const {
  const Result<std::optional<Known>> recalled = Recall(proven.head.head.origin);
  CAIRN_RETURN_IF_ERROR(recalled.status());
  const std::optional<Known>& known = recalled.value();
  if (!known) {
    return Comparison{};
  }
  const std::uint64_t size = known->proven.head.head.size;
  const std::uint64_t other = proven.head.head.size;
  const bool newer = size <= other;
  Comparison comparison{
      size, newer ? chain::Compare(known->proven, proven) : chain::Compare(proven, known->proven)};
  if (comparison.kinship == chain::Kinship::kForked) {
    const std::string path = FolderOf(proven.head.head.origin) + "/fork-" +
                             std::to_string(std::min(size, other)) + "-" +
                             std::to_string(std::max(size, other));
    const chain::Fork fork =
        newer ? chain::Fork{known->proof, proof} : chain::Fork{proof, known->proof};
    comparison.evidence = Write(path, chain::FormatFork(fork)) ? "" : path;
  }
  return comparison;
}

Status HeadMemory::Take(const chain::Proof& proof, const chain::Proven& proven,
                        std::string* warning) const {
  const std::string& origin = proven.head.head.origin;
  // Without the lock, a concurrent client could replace a larger head with a smaller one.
  const Lock lock(*this, origin);
  const Result<Comparison> compared = Compare(proof, proven);
  CAIRN_RETURN_IF_ERROR(compared.status());
  const Comparison& known = compared.value();
  if (known.kinship == chain::Kinship::kForked) {
    return ForkStatus(known, proven);
  }
  const std::string sizes = SizesText(known, proven);
  if (known.size > proven.head.head.size) {
    return Status::Unavailable(sizes +
                               ": the node is behind, or is withholding blocks; ask another node");
  }
  if (known.size != 0 && known.kinship == chain::Kinship::kUnknown) {
    return Status::Usage(sizes + ", and the proof does not compare them");
  }
  if (known.kinship != chain::Kinship::kSame) {
    chain::Proof head = proof;
    head.request.reset();
    std::string problem =
        Store(PathOf(origin), FormatProof(head),
              known.size == 0 ? "the check for a rewritten history is off"
                              : "the check for a rewritten history covers only the first " +
                                    std::to_string(known.size) + " blocks");
    if (warning != nullptr) {
      *warning = std::move(problem);
    }
  }
  return Status::Ok();
}

}  // namespace cairn::client
