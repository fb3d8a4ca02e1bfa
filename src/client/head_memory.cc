#include "client/head_memory.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <system_error>
#include <utility>

#include "chain/head.h"
#include "system/read_all.h"

namespace cairn::client {
namespace {

namespace fs = std::filesystem;

/// Older programs of the same user go on with the file `head`, and fail if they can't read that.
constexpr const char* kRegroupedHead = "/head-v4";

class File {
 public:
  File(const std::string& path, int flags)
      : number_(::open(path.c_str(), flags | O_CLOEXEC, 0600)) {}
  File(const File&) = delete;
  File& operator=(const File&) = delete;
  ~File() {
    if (number_ >= 0) {
      ::close(number_);
    }
  }
  [[nodiscard]] int number() const { return number_; }
  [[nodiscard]] bool ok() const { return number_ >= 0; }

 private:
  int number_;
};

Status Unusable(const std::string& path, const std::string& why) {
  return Status::Other("can't use " + path +
                       ", which stores the last verified head of this cluster: " + why +
                       "; fix the file, or delete it to treat the cluster as new");
}

/// Empty if there is no such file.
Result<std::string> Read(const std::string& path) {
  const File file(path, O_RDONLY);
  if (!file.ok()) {
    return errno == ENOENT || errno == ENOTDIR
               ? Result<std::string>("")
               : Unusable(path, std::generic_category().message(errno));
  }
  Result<std::string> bytes = system::ReadAll(file.number(), chain::kMaxProofBytes);
  return !bytes.ok()             ? Unusable(path, bytes.status().message())
         : bytes.value().empty() ? Unusable(path, "it is empty")
                                 : std::move(bytes);
}

/// In one step: a reader finds the old file or the new one. False if it can't be written.
bool Write(const std::string& path, const std::string& bytes) {
  std::error_code failed;
  fs::create_directories(fs::path(path).parent_path(), failed);
  const std::string draft = path + "." + std::to_string(::getpid());
  const File file(draft, O_WRONLY | O_CREAT | O_TRUNC);
  const bool whole =
      file.ok() &&
      ::write(file.number(), bytes.data(), bytes.size()) == static_cast<ssize_t>(bytes.size()) &&
      ::fsync(file.number()) == 0;
  if (whole) {
    fs::rename(draft, path, failed);
  } else {
    fs::remove(draft, failed);
  }
  return whole && !failed;
}

}  // namespace

struct HeadMemory::Known {
  chain::Proof proof;
  chain::Proven proven;
};

namespace {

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

}  // namespace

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
  if (!proof.ok()) {
    return proof.status();
  }
  if (trusted.cluster_key.empty()) {
    Result<std::string> key = KeyOf(formed);
    if (!key.ok()) {
      return key.status();
    }
    trusted.cluster_key = std::move(key).value();
  }
  const bool first_use = trusted.cluster_key.empty();
  if (first_use) {
    trusted.cluster_key = chain::ClaimedBy(proof.value()).cluster_key;
  }
  const Result<std::optional<Known>> known = Recall(trusted.cluster_key);
  if (!known.ok()) {
    return known.status();
  }
  if (known.value()) {
    // The user accepted these when the head was kept.
    trusted.recoveries.merge(chain::ClaimedBy(known.value()->proof).recoveries);
  }
  Result<chain::Proven> proven = chain::CheckProof(proof.value(), trusted);
  if (!proven.ok()) {
    return proven.status();
  }
  const Result<std::string> news = SetAsideWhatIsCut(proof.value(), trusted, known.value());
  const Result<Comparison> compared =
      news.ok() ? Compare(proof.value(), proven.value()) : news.status();
  if (!compared.ok()) {
    return compared.status();
  }
  if (compared->kinship == chain::Kinship::kForked) {
    return ForkStatus(compared.value(), proven.value());
  }
  if (first_use && formed && !directory_.empty()) {
    (void)Write(directory_ + "/" + formed->Hex() + ".key", trusted.cluster_key);
  }
  return Met{std::move(proof).value(), std::move(proven).value(), first_use, news.value()};
}

Result<std::string> HeadMemory::SetAsideWhatIsCut(const chain::Proof& proof,
                                                  const chain::Trusted& trusted,
                                                  std::optional<Known> known) const {
  std::string news;
  // When `head-v4` is gone, `head` is the remembered one.
  for (int file = 0; file < 2 && known; ++file) {
    const auto restored = chain::RestoredBelow(proof, trusted, known->proof, known->proven);
    if (!restored) {
      break;
    }
    const Result<std::string> words = SetAside(*known, *restored);
    Result<std::optional<Known>> next = words.ok() ? Recall(trusted.cluster_key) : words.status();
    if (!next.ok()) {
      return next.status();
    }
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
  const File lock(folder + "/lock", O_RDWR | O_CREAT);
  if (lock.ok()) {
    (void)::flock(lock.number(), LOCK_EX);
  }
  // Another client may have done this a moment ago.
  std::error_code failed;
  const std::string path = PathOf(head.origin);
  if (!fs::exists(evidence, failed) || SizeOf(head.origin) == head.size) {
    fs::rename(path, evidence, failed);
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
  if (!bytes.ok()) {
    return bytes.status();
  }
  if (bytes.value().empty()) {
    return std::optional<Known>();
  }
  Result<chain::Proof> proof = chain::ParseProof(bytes.value());
  if (!proof.ok()) {
    return Unusable(path, proof.status().message());
  }
  // The user has accepted its recoveries when it was kept.
  chain::Trusted trusted = chain::ClaimedBy(proof.value());
  trusted.cluster_key = cluster_key;
  Result<chain::Proven> proven = chain::CheckProof(proof.value(), trusted);
  if (!proven.ok()) {
    return Unusable(path, proven.status().message());
  }
  return std::optional(Known{std::move(proof).value(), std::move(proven).value()});
}

Result<HeadMemory::Comparison> HeadMemory::Compare(const chain::Proof& proof,
                                                   const chain::Proven& proven) const {
  const Result<std::optional<Known>> recalled = Recall(proven.head.head.origin);
  if (!recalled.ok()) {
    return recalled.status();
  }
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
    comparison.evidence = Write(path, chain::FormatFork(fork)) ? path : "";
  }
  return comparison;
}

Status HeadMemory::Take(const chain::Proof& proof, const chain::Proven& proven) const {
  if (directory_.empty()) {
    return Status::Ok();
  }
  const std::string folder = FolderOf(proven.head.head.origin);
  std::error_code ignored;
  fs::create_directories(folder, ignored);
  // Two clients must not replace the larger of two heads by the smaller one.
  const File lock(folder + "/lock", O_RDWR | O_CREAT);
  if (lock.ok()) {
    (void)::flock(lock.number(), LOCK_EX);
  }
  const Result<Comparison> compared = Compare(proof, proven);
  if (!compared.ok()) {
    return compared.status();
  }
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
    (void)Write(
        chain::HasRegrouping(proof) ? folder + kRegroupedHead : PathOf(proven.head.head.origin),
        FormatProof(head));
  }
  return Status::Ok();
}

}  // namespace cairn::client
