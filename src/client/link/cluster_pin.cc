#include "client/link/cluster_pin.h"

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

constexpr std::size_t kMaxPinFileBytes = 8192;
constexpr std::size_t kPinNameDigits = 32;
constexpr std::size_t kHashDigits = 64;

std::optional<Hash> ReadPinFile(const std::string& path) {
  const system::FileDescriptor file(path.empty() ? -1 : ::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file.valid()) {
    return std::nullopt;
  }
  const Result<std::string> text = system::ReadAll(file.get(), kMaxPinFileBytes);
  return text.ok() ? ParseHash(text->substr(0, kHashDigits)) : std::nullopt;
}

}  // namespace

ClusterPin::ClusterPin(const config::Cluster& cluster, const std::string& directory)
    : directory_(directory),
      cluster_(cluster),
      genesis_(chain::MakeGenesis(config::ParametersOf(cluster))->hash),
      path_(directory.empty() ? "" : PinPath(genesis_)) {}

std::string ClusterPin::PinPath(const Hash& genesis) const {
  const Hash name = chain::Sha256({cluster_.path, "\n", genesis.Hex()});
  return directory_ + "/" + name.Hex().substr(0, kPinNameDigits);
}

std::optional<Hash> ClusterPin::Load() const { return ReadPinFile(path_); }

std::optional<EarlierCluster> ClusterPin::LoadEarlier() const {
  std::error_code error;
  if (directory_.empty() || !fs::is_directory(directory_, error)) {
    return std::nullopt;
  }
  std::optional<EarlierCluster> earlier;
  fs::file_time_type newest = fs::file_time_type::min();
  for (const BlockPtr& genesis : config::PossibleGenesisBlocks(cluster_)) {
    const std::string other = PinPath(genesis->hash);
    const fs::file_time_type written = fs::last_write_time(other, error);
    if (error || other == path_ || written < newest) {
      continue;
    }
    if (const std::optional<Hash> formed = ReadPinFile(other)) {
      earlier = EarlierCluster{*formed, other, genesis_};
      newest = written;
    }
  }
  return earlier;
}

void ClusterPin::Save(const Hash& formed) const {
  if (path_.empty()) {
    return;
  }
  std::error_code ignored = system::CreateDirectoriesForOwner(directory_);
  const std::string temp_path = path_ + "." + std::to_string(::getpid());
  const int file = ::open(temp_path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666);
  if (file < 0) {
    return;
  }
  const std::string text = formed.Hex() + "\nblock 1 of the cluster that " + cluster_.path +
                           " leads to; remove this file if that cluster was recreated\n";
  // Sync, because a file left empty by a power loss would disable the check permanently.
  const bool is_complete = system::WriteAt(file, text, 0) == 0 && ::fsync(file) == 0;
  ::close(file);
  if (is_complete) {
    system::ChownToFolderOwner(temp_path);
    // Link instead of renaming, so that the first of two concurrent clients wins.
    fs::create_hard_link(temp_path, path_, ignored);
    if (ignored && !fs::exists(path_, ignored)) {
      fs::rename(temp_path, path_, ignored);  // The file system has no hard links.
    }
    system::SyncParentDirectory(path_);
  }
  fs::remove(temp_path, ignored);
}

void ClusterPin::RemoveAll() const {
  std::error_code ignored;
  if (fs::is_directory(directory_, ignored)) {
    for (const BlockPtr& genesis : config::PossibleGenesisBlocks(cluster_)) {
      fs::remove(PinPath(genesis->hash), ignored);
    }
  }
}

Environment PersistentEnvironment(const config::Cluster& cluster) {
  Environment environment = RealEnvironment(cluster);
  const ClusterPin pin(cluster, StateDirectory("clusters"));
  environment.formed = pin.Load();
  if (!environment.formed) {
    environment.earlier = pin.LoadEarlier();
  }
  environment.kept_at = pin.path();
  environment.heads_at = StateDirectory("heads");
  environment.keep = [pin](const Hash& formed) { pin.Save(formed); };
  return environment;
}

}  // namespace cairn::client
