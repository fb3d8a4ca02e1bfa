#include "config/find_cluster_file.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <system_error>
#include <vector>

#include "base/common/printable.h"
#include "base/system/home.h"
#include "base/system/ownership.h"
#include "base/system/shown_path.h"
#include "base/text/text.h"
#include "config/cluster.h"
#include "config/host.h"
#include "config/running_dev.h"

namespace cairn::config {
namespace {

namespace fs = std::filesystem;

std::string Normal(const std::string& path) {
  std::error_code error;
  const fs::path absolute = fs::absolute(path, error);
  return error ? path : absolute.lexically_normal().string();
}

Result<std::string> NamedFile(const std::string& path) {
  if (system::IsMissingSecret(path)) {
    return Status::Usage(std::string("there is no cluster file ") + kHiddenSecret +
                         "; --config and CAIRN_CONFIG take the path of a cluster file");
  }
  const Result<std::string> meant = system::ExpandHome(path);
  return meant.ok() ? Result<std::string>(Normal(meant.value())) : meant;
}

/// Returns an empty string if the directory is unknown.
std::string ProgramDirectory() {
  std::error_code error;
  const fs::path program = fs::read_symlink("/proc/self/exe", error);
  return error ? std::string() : program.parent_path().string();
}

std::string ConfigVariable() {
  const char* variable = std::getenv("CAIRN_CONFIG");
  return variable == nullptr ? "" : variable;
}

bool IsDevOf(const RunningDev& dev, const fs::path& directory) {
  std::error_code error;
  return fs::equivalent(dev.started_in, directory, error) ||
         fs::equivalent(dev.folder, directory, error) ||
         fs::equivalent(dev.folder, directory / kDevFolder, error);
}

/// Requires: `files` is not empty.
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

/// Two files that share a node's key describe the same cluster.
bool ShareAKey(const Cluster& one, const Cluster& other) {
  return std::ranges::any_of(one.nodes, [&other](const NodeAddress& node) {
    const NodeAddress* const its = other.Find(node.id);
    return node.key && its != nullptr && its->key == node.key;
  });
}

/// Recognizes a checkout's data/cluster.toml, through which older releases reach a `cairn dev`.
bool IsDefaultOfAClone(const Cluster& file) {
  return fs::path(file.path).parent_path().filename() == "data" && !HasMark(file.path, kInitMark) &&
         !file.has_keys();
}

/// Like OnlyDevFile for instances in other directories. Fails if this directory has a stopped one.
Result<std::string> DevFileElsewhere(const std::vector<std::string>& files,
                                     const fs::path& working) {
  for (const fs::path& folder : {working / kDevFolder, working}) {
    if (!system::IsOfAStranger(folder) && HasMark(folder / "cluster.toml", kDevMark)) {
      return Status::Unavailable("no `cairn dev` is running in " + folder.string() +
                                 "; start it again, or choose " + text::JoinWords(files, "or") +
                                 " with --config FILE or CAIRN_CONFIG");
    }
  }
  return OnlyDevFile(files);
}

/// Applies the rules of FindClusterFileForClient to the file that the search found.
Result<std::string> FileOrDevToAsk(const Cluster& file, const std::string& working) {
  const NodeAddress& first = file.nodes.front();
  const bool has_default_ports =
      IsLoopback(first.host) && first.client_port == kBaseClientPort + first.id;
  const bool is_clone = IsDefaultOfAClone(file);
  const bool is_taken = (is_clone || HasMark(file.path, kInitMark)) && !file.has_keys() &&
                        IsLoopback(first.host) &&
                        IsPortOfAnotherUser(first.client_port, fs::path(file.path).parent_path());
  std::error_code error;
  const bool may_run = !is_taken && fs::exists(DefaultDataDirectory(file, first.id), error);
  Status conflict =
      is_taken ? Status::Usage("another user's `cairn dev` uses the ports of " + file.path +
                               "; start your own with `cairn dev`, or name a file with --config "
                               "FILE or CAIRN_CONFIG")
               : Status::Ok();
  std::vector<std::string> here;
  std::vector<std::string> elsewhere;
  for (const RunningDev& dev : RunningDevs(working)) {
    const bool is_same = fs::equivalent(dev.file(), file.path, error);
    if (is_same && (!is_clone || IsDevOf(dev, working))) {
      return file.path;
    }
    const Result<Cluster> running = LoadCluster(dev.file());
    if (is_same || !running.ok() || ShareAKey(file, running.value())) {
      continue;
    }
    const bool overlaps = ShareAnAddress(file, running.value());
    const bool has_moved = has_default_ports && !dev.is_local && HasMark(dev.file(), kDevMark);
    if (IsDevOf(dev, working) && (overlaps || has_moved)) {
      here.push_back(dev.file());
    } else if (is_clone && !dev.is_local && (overlaps || (has_moved && !may_run))) {
      elsewhere.push_back(dev.file());
    } else if (overlaps) {
      conflict =
          Status::Usage("the `cairn dev` in " + dev.folder + " uses the ports of " + file.path +
                        "; stop it, or choose its cluster with --config " + dev.file());
    }
  }
  if (!here.empty() || !elsewhere.empty()) {
    return here.empty() ? DevFileElsewhere(elsewhere, working) : OnlyDevFile(here);
  }
  return conflict.ok() ? Result<std::string>(file.path) : conflict;
}

}  // namespace

bool HasMark(const std::string& path, std::string_view mark) {
  std::error_code error;
  std::string begin(mark.size(), '\0');
  if (fs::is_regular_file(path, error)) {
    std::ifstream(path).read(begin.data(), static_cast<std::streamsize>(begin.size()));
  }
  return begin == mark;
}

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
  if (system::IsOfAStranger(beside)) {
    return Status::Usage(beside +
                         " belongs to another user, and everybody may write its folder; if you "
                         "trust it, name it with --config FILE or CAIRN_CONFIG");
  }
  std::vector<std::string> files = {beside, Normal(places.working + "/data/cluster.toml")};
  if (!places.program.empty()) {
    files.push_back(Normal(places.program + "/../data/cluster.toml"));
  }
  std::error_code error;
  for (const std::string& file : files) {
    if (fs::exists(file, error)) {
      return file;
    }
  }
  if (!shared_here.empty() || !shared_elsewhere.empty()) {
    return shared_here.empty() ? DevFileElsewhere(shared_elsewhere, places.working)
                               : OnlyDevFile(shared_here);
  }
  // If this user can't access the folder, return the path anyway: reading it reports the reason.
  if (fs::exists(places.system_file, error) || error == std::errc::permission_denied) {
    return places.system_file;
  }
  return Status::Usage(
      "there is no cluster file: looked for " + beside + ", " + files[1] +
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
  const Result<Cluster> file = LoadCluster(found.value());
  return file.ok() ? FileOrDevToAsk(file.value(), Normal(".")) : found;
}

std::string DefaultDataDirectory(const Cluster& cluster, NodeId id) {
  return (fs::path(cluster.path).parent_path() / ("node" + std::to_string(id))).string();
}

}  // namespace cairn::config
