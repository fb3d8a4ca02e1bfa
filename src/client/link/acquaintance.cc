#include "client/link/acquaintance.h"

#include <fcntl.h>
#include <unistd.h>

#include <filesystem>
#include <system_error>

#include "base/system/file.h"
#include "base/system/ownership.h"
#include "core/chain/block_format.h"
#include "core/chain/sha256.h"

namespace cairn::client {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kMostBytes = 8192;
constexpr std::size_t kNameDigits = 32;
constexpr std::size_t kHashDigits = 64;

std::optional<Hash> HashKeptIn(const std::string& path) {
  const system::FileDescriptor file(path.empty() ? -1 : ::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file.valid()) {
    return std::nullopt;
  }
  const Result<std::string> text = system::ReadAll(file.get(), kMostBytes);
  return text.ok() ? ParseHash(text->substr(0, kHashDigits)) : std::nullopt;
}

}  // namespace

Acquaintance::Acquaintance(const config::Cluster& cluster, const std::string& directory)
    : directory_(directory),
      cluster_(cluster),
      genesis_(chain::MakeGenesis(config::ParametersOf(cluster))->hash),
      path_(directory.empty() ? "" : PathOf(genesis_)) {}

std::string Acquaintance::PathOf(const Hash& genesis) const {
  const Hash name = chain::Sha256({cluster_.path, "\n", genesis.Hex()});
  return directory_ + "/" + name.Hex().substr(0, kNameDigits);
}

std::optional<Hash> Acquaintance::Recall() const { return HashKeptIn(path_); }

std::optional<EarlierCluster> Acquaintance::RecallEarlier() const {
  std::error_code error;
  if (directory_.empty() || !fs::is_directory(directory_, error)) {
    return std::nullopt;
  }
  std::optional<EarlierCluster> earlier;
  fs::file_time_type newest = fs::file_time_type::min();
  for (const BlockPtr& genesis : config::PossibleGenesisBlocks(cluster_)) {
    const std::string other = PathOf(genesis->hash);
    const fs::file_time_type written = fs::last_write_time(other, error);
    if (error || other == path_ || written < newest) {
      continue;
    }
    if (const std::optional<Hash> formed = HashKeptIn(other)) {
      earlier = EarlierCluster{*formed, other, genesis_};
      newest = written;
    }
  }
  return earlier;
}

void Acquaintance::Keep(const Hash& formed) const {
  if (path_.empty()) {
    return;
  }
  std::error_code ignored = system::CreateDirectoriesForOwner(directory_);
  const std::string draft = path_ + "." + std::to_string(::getpid());
  const int file = ::open(draft.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666);
  if (file < 0) {
    return;
  }
  const std::string text = formed.Hex() + "\nblock 1 of the cluster that " + cluster_.path +
                           " leads to; remove this file if that cluster was recreated\n";
  // Sync, because a file left empty by a power loss would disable the check permanently.
  const bool whole = system::WriteAt(file, text, 0) == 0 && ::fsync(file) == 0;
  ::close(file);
  if (whole) {
    system::GiveToFolderOwner(draft);
    // Link instead of renaming, so that the first of two concurrent clients wins.
    fs::create_hard_link(draft, path_, ignored);
    if (ignored && !fs::exists(path_, ignored)) {
      fs::rename(draft, path_, ignored);  // The file system has no hard links.
    }
    system::SyncName(path_);
  }
  fs::remove(draft, ignored);
}

void Acquaintance::Forget() const {
  std::error_code ignored;
  if (fs::is_directory(directory_, ignored)) {
    for (const BlockPtr& genesis : config::PossibleGenesisBlocks(cluster_)) {
      fs::remove(PathOf(genesis->hash), ignored);
    }
  }
}

Environment RememberingEnvironment(const config::Cluster& cluster) {
  Environment environment = RealEnvironment(cluster);
  const Acquaintance acquaintance(cluster, StateDirectory("clusters"));
  environment.formed = acquaintance.Recall();
  if (!environment.formed) {
    environment.earlier = acquaintance.RecallEarlier();
  }
  environment.kept_at = acquaintance.path();
  environment.heads_at = StateDirectory("heads");
  environment.keep = [acquaintance](const Hash& formed) { acquaintance.Keep(formed); };
  return environment;
}

}  // namespace cairn::client
