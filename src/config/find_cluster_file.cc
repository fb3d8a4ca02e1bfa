#include "config/find_cluster_file.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <system_error>
#include <vector>

#include "config/cluster.h"
#include "config/running_dev.h"
#include "system/home.h"
#include "system/ownership.h"
#include "text/text.h"

namespace cairn::config {
namespace {

namespace fs = std::filesystem;

std::string Normal(const std::string& path) {
  std::error_code error;
  const fs::path absolute = fs::absolute(path, error);
  return error ? path : absolute.lexically_normal().string();
}

Result<std::string> NamedFile(const std::string& path) {
  const Result<std::string> meant = system::ExpandHome(path);
  return meant.ok() ? Result<std::string>(Normal(meant.value())) : meant;
}

/// The program's own directory; empty if the system does not tell.
std::string ProgramDirectory() {
  std::error_code error;
  const fs::path program = fs::read_symlink("/proc/self/exe", error);
  return error ? std::string() : program.parent_path().string();
}

std::string ConfigVariable() {
  const char* variable = std::getenv("CAIRN_CONFIG");
  return variable == nullptr ? "" : variable;
}

bool IsWrittenByInit(const std::string& path) {
  std::error_code error;
  std::string begin(kInitMark.size(), '\0');
  if (fs::is_regular_file(path, error)) {
    std::ifstream(path).read(begin.data(), static_cast<std::streamsize>(begin.size()));
  }
  return begin == kInitMark;
}

bool IsDevOf(const RunningDev& dev, const fs::path& directory) {
  std::error_code error;
  return fs::equivalent(dev.started_in, directory, error) ||
         fs::equivalent(dev.folder, directory, error) ||
         fs::equivalent(dev.folder, directory / kDevFolder, error);
}

/// Requires: there is at least one.
Result<std::string> OnlyDevFile(const std::vector<std::string>& files) {
  return files.size() == 1
             ? Result<std::string>(files.front())
             : Status::Usage("several `cairn dev` are running; choose " +
                             text::JoinWords(files, "or") + " with --config FILE or CAIRN_CONFIG");
}

bool ShareAnAddress(const Cluster& one, const Cluster& other) {
  return std::ranges::any_of(one.nodes, [&other](const NodeAddress& node) {
    return std::ranges::any_of(other.nodes, [&node](const NodeAddress& its) {
      return its.host == node.host && its.client_port == node.client_port;
    });
  });
}

/// Then the two files describe the same cluster.
bool ShareAKey(const Cluster& one, const Cluster& other) {
  return std::ranges::any_of(one.nodes, [&other](const NodeAddress& node) {
    const NodeAddress* const its = other.Find(node.id);
    return node.key && its != nullptr && its->key == node.key;
  });
}

/// Earlier releases reached a `cairn dev` through such a file.
bool IsDefaultOfAClone(const Cluster& file) {
  return fs::path(file.path).parent_path().filename() == "data" && !IsWrittenByInit(file.path) &&
         std::ranges::none_of(file.nodes,
                              [](const NodeAddress& node) { return node.key.has_value(); });
}

}  // namespace

Result<std::string> SearchClusterFile(const SearchPlaces& places) {
  std::vector<std::string> local_here;
  std::vector<std::string> shared_here;
  std::vector<std::string> local_elsewhere;
  std::vector<std::string> shared_elsewhere;
  for (const RunningDev& dev : RunningDevs(places.working)) {
    (IsDevOf(dev, places.working) ? (dev.is_local ? local_here : shared_here)
                                  : (dev.is_local ? local_elsewhere : shared_elsewhere))
        .push_back(dev.file());
  }
  if (!local_here.empty()) {
    return OnlyDevFile(local_here);
  }
  const std::string beside = Normal(places.working + "/cluster.toml");
  const bool is_foreign = system::IsOfAStranger(beside);
  if (!is_foreign && IsWrittenByInit(beside)) {
    return beside;
  }
  std::vector<std::string> files = {Normal(places.working + "/data/cluster.toml")};
  if (!places.program.empty()) {
    files.push_back(Normal(places.program + "/../data/cluster.toml"));
  }
  if (!is_foreign) {
    files.push_back(beside);
  }
  std::error_code error;
  for (const std::string& file : files) {
    if (fs::exists(file, error)) {
      return file;
    }
  }
  if (is_foreign) {
    return Status::Usage(beside +
                         " belongs to another user, and everybody may write its folder; if you "
                         "trust it, name it with --config FILE or CAIRN_CONFIG");
  }
  if (!shared_here.empty() || !shared_elsewhere.empty()) {
    return OnlyDevFile(shared_here.empty() ? shared_elsewhere : shared_here);
  }
  // If its folder is closed to this user, the error of reading the file says so.
  if (fs::exists(places.system_file, error) || error == std::errc::permission_denied) {
    return places.system_file;
  }
  return Status::Usage(
      "there is no cluster file: looked for " + beside + ", " + files.front() +
      ", a running `cairn dev` and " + places.system_file +
      "; create one with `cairn init`, or name one with --config FILE or CAIRN_CONFIG" +
      (local_elsewhere.empty() ? ""
                               : " (a `cairn dev` of another directory uses " +
                                     text::JoinWords(local_elsewhere, "and another one") + ")"));
}

bool IsClusterFileNamed(const std::string& flag) {
  return !flag.empty() || !ConfigVariable().empty();
}

Result<std::string> FindClusterFile(const std::string& flag) {
  return IsClusterFileNamed(flag) ? NamedFile(flag.empty() ? ConfigVariable() : flag)
                                  : SearchClusterFile({Normal("."), ProgramDirectory()});
}

Result<std::string> FindClusterFileToAsk(const std::string& flag) {
  Result<std::string> found = FindClusterFile(flag);
  if (!found.ok() || IsClusterFileNamed(flag)) {
    return found;
  }
  const std::string& file = found.value();
  const std::string working = Normal(".");
  const std::vector<RunningDev> devs = RunningDevs(working);
  const auto runs_it = [&file](const RunningDev& dev) {
    std::error_code error;
    return fs::equivalent(dev.file(), file, error);
  };
  if (devs.empty() || std::ranges::any_of(devs, runs_it)) {
    return found;
  }
  const Result<Cluster> meant = LoadCluster(file);
  for (const RunningDev& dev : devs) {
    const Result<Cluster> running = LoadCluster(dev.file());
    if (!meant.ok() || !running.ok() || !ShareAnAddress(meant.value(), running.value()) ||
        ShareAKey(meant.value(), running.value())) {
      continue;
    }
    if (IsDevOf(dev, working) || (!dev.is_local && IsDefaultOfAClone(meant.value()))) {
      return dev.file();
    }
    return Status::Usage("the `cairn dev` in " + dev.folder + " uses the ports of " + file +
                         "; stop it, or choose its cluster with --config " + dev.file());
  }
  return found;
}

std::string DefaultDataDirectory(const Cluster& cluster, NodeId id) {
  return (fs::path(cluster.path).parent_path() / ("node" + std::to_string(id))).string();
}

}  // namespace cairn::config
