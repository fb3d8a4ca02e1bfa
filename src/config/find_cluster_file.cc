#include "config/find_cluster_file.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <system_error>
#include <vector>

#include "base/common/printable.h"
#include "base/common/return_if_error.h"
#include "base/system/home.h"
#include "base/system/ownership.h"
#include "base/system/redact_path.h"
#include "base/system/setting.h"
#include "base/text/text.h"
#include "config/cluster.h"
#include "config/host.h"
#include "config/running_dev.h"

namespace cairn::config {
namespace {

namespace fs = std::filesystem;

std::string NormalizePath(const std::string& path) {
  std::error_code error;
  const fs::path absolute = fs::absolute(path, error);
  return error ? path : absolute.lexically_normal().string();
}

Result<std::string> ResolveExplicitFile(const std::string& path) {
  if (system::IsSecretGivenAsPath(path)) {
    return Status::Usage(std::string("there is no cluster file ") + kHiddenSecret +
                         "; --config and CAIRN_CONFIG take the path of a cluster file");
  }
  const Result<std::string> expanded = system::ExpandHome(path);
  return expanded.ok() ? Result<std::string>(NormalizePath(expanded.value())) : expanded;
}

/// Returns an empty string if the directory is unknown.
std::string BinaryDirectory() {
  std::error_code error;
  const fs::path binary = fs::read_symlink("/proc/self/exe", error);
  return error ? std::string() : binary.parent_path().string();
}

bool DevBelongsTo(const RunningDev& dev, const fs::path& directory) {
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

bool ShareAddress(const Cluster& cluster, const Cluster& other) {
  return std::ranges::any_of(cluster.nodes, [&other](const NodeAddress& node) {
    return std::ranges::any_of(other.nodes, [&node](const NodeAddress& other_node) {
      return other_node.host == node.host && other_node.client_port == node.client_port;
    });
  });
}

/// Two files that share a node's key describe the same cluster.
bool ShareNodeKey(const Cluster& cluster, const Cluster& other) {
  return std::ranges::any_of(cluster.nodes, [&other](const NodeAddress& node) {
    const NodeAddress* const other_node = other.Find(node.id);
    return node.key && other_node != nullptr && other_node->key == node.key;
  });
}

/// Recognizes a checkout's data/cluster.toml, through which older releases reach a `cairn dev`.
bool IsCheckoutDefault(const Cluster& file) {
  return fs::path(file.path).parent_path().filename() == "data" &&
         !StartsWithMarker(file.path, kInitMarker) && !file.has_keys();
}

/// Like OnlyDevFile for instances in other directories. Fails if this directory has a stopped one.
Result<std::string> DevFileElsewhere(const std::vector<std::string>& files,
                                     const fs::path& working_dir) {
  for (const fs::path& folder : {working_dir / kDevFolder, working_dir}) {
    if (!system::IsUntrustedPath(folder) && StartsWithMarker(folder / "cluster.toml", kDevMarker)) {
      return Status::Unavailable("no `cairn dev` is running in " + folder.string() +
                                 "; start it again, or choose " + text::JoinWords(files, "or") +
                                 " with --config FILE or CAIRN_CONFIG");
    }
  }
  return OnlyDevFile(files);
}

/// Applies the rules of FindClusterFileForClient to the file that the search found.
Result<std::string> ResolveDevConflicts(const Cluster& file, const std::string& working_dir) {
  const NodeAddress& first = file.nodes.front();
  const bool has_default_ports =
      IsLoopback(first.host) && first.client_port == kBaseClientPort + first.id;
  const bool is_checkout_default = IsCheckoutDefault(file);
  const bool is_taken =
      (is_checkout_default || StartsWithMarker(file.path, kInitMarker)) && !file.has_keys() &&
      IsLoopback(first.host) &&
      IsPortClaimedByOtherUser(first.client_port, fs::path(file.path).parent_path());
  std::error_code error;
  const bool may_run = !is_taken && fs::exists(DefaultDataDirectory(file, first.id), error);
  Status conflict =
      is_taken ? Status::Usage("another user's `cairn dev` uses the ports of " + file.path +
                               "; start your own with `cairn dev`, or name a file with --config "
                               "FILE or CAIRN_CONFIG")
               : Status::Ok();
  std::vector<std::string> here;
  std::vector<std::string> elsewhere;
  for (const RunningDev& dev : FindRunningDevs(working_dir)) {
    const bool is_same = fs::equivalent(dev.file(), file.path, error);
    if (is_same && (!is_checkout_default || DevBelongsTo(dev, working_dir))) {
      return file.path;
    }
    const Result<Cluster> running = LoadCluster(dev.file());
    if (is_same || !running.ok() || ShareNodeKey(file, running.value())) {
      continue;
    }
    const bool overlaps = ShareAddress(file, running.value());
    const bool has_moved =
        has_default_ports && !dev.is_local && StartsWithMarker(dev.file(), kDevMarker);
    if (DevBelongsTo(dev, working_dir) && (overlaps || has_moved)) {
      here.push_back(dev.file());
    } else if (is_checkout_default && !dev.is_local && (overlaps || (has_moved && !may_run))) {
      elsewhere.push_back(dev.file());
    } else if (overlaps) {
      conflict =
          Status::Usage("the `cairn dev` in " + dev.folder + " uses the ports of " + file.path +
                        "; stop it, or choose its cluster with --config " + dev.file());
    }
  }
  if (!here.empty() || !elsewhere.empty()) {
    return here.empty() ? DevFileElsewhere(elsewhere, working_dir) : OnlyDevFile(here);
  }
  return conflict.ok() ? Result<std::string>(file.path) : conflict;
}

}  // namespace

bool StartsWithMarker(const std::string& path, std::string_view marker) {
  std::error_code error;
  std::string begin(marker.size(), '\0');
  if (fs::is_regular_file(path, error)) {
    std::ifstream(path).read(begin.data(), static_cast<std::streamsize>(begin.size()));
  }
  return begin == marker;
}

Result<std::string> SearchClusterFile(const SearchPaths& paths) {
  std::vector<std::string> local_here;
  std::vector<std::string> shared_here;
  std::vector<std::string> local_elsewhere;
  std::vector<std::string> shared_elsewhere;
  for (const RunningDev& dev : FindRunningDevs(paths.working_dir)) {
    (DevBelongsTo(dev, paths.working_dir) ? (dev.is_local ? local_here : shared_here)
                                          : (dev.is_local ? local_elsewhere : shared_elsewhere))
        .push_back(dev.file());
  }
  if (!local_here.empty()) {
    return OnlyDevFile(local_here);
  }
  const std::string beside = NormalizePath(paths.working_dir + "/cluster.toml");
  if (system::IsUntrustedPath(beside)) {
    return Status::Usage(beside +
                         " belongs to another user, and everybody may write its folder; if you "
                         "trust it, name it with --config FILE or CAIRN_CONFIG");
  }
  std::vector<std::string> files = {beside,
                                    NormalizePath(paths.working_dir + "/data/cluster.toml")};
  if (!paths.binary_dir.empty()) {
    files.push_back(NormalizePath(paths.binary_dir + "/../data/cluster.toml"));
  }
  std::error_code error;
  for (const std::string& file : files) {
    if (fs::exists(file, error)) {
      return file;
    }
  }
  if (!shared_here.empty() || !shared_elsewhere.empty()) {
    return shared_here.empty() ? DevFileElsewhere(shared_elsewhere, paths.working_dir)
                               : OnlyDevFile(shared_here);
  }
  // If this user can't access the folder, return the path anyway: reading it reports the reason.
  if (fs::exists(paths.system_file, error) || error == std::errc::permission_denied) {
    return paths.system_file;
  }
  return Status::Usage(
      "there is no cluster file: looked for " + beside + ", " + files[1] +
      ", a running `cairn dev` and " + paths.system_file +
      "; create one with `cairn init`, or name one with --config FILE or CAIRN_CONFIG" +
      (local_elsewhere.empty() ? ""
                               : " (a `cairn dev` of another directory uses " +
                                     text::JoinWords(local_elsewhere, "and another one") + ")"));
}

bool IsClusterFileExplicit(const std::string& flag) {
  return !flag.empty() || std::getenv("CAIRN_CONFIG") != nullptr;
}

Result<std::string> FindClusterFile(const std::string& flag) {
  const Result<std::string> path = system::ReadSetting(flag, "CAIRN_CONFIG");
  CAIRN_RETURN_IF_ERROR(path.status());
  return path->empty() ? SearchClusterFile({NormalizePath("."), BinaryDirectory()})
                       : ResolveExplicitFile(path.value());
}

Result<std::string> FindClusterFileForClient(const std::string& flag) {
  Result<std::string> found = FindClusterFile(flag);
  if (!found.ok() || IsClusterFileExplicit(flag)) {
    return found;
  }
  const Result<Cluster> file = LoadCluster(found.value());
  return file.ok() ? ResolveDevConflicts(file.value(), NormalizePath(".")) : found;
}

std::string DefaultDataDirectory(const Cluster& cluster, NodeId id) {
  return (fs::path(cluster.path).parent_path() / ("node" + std::to_string(id))).string();
}

}  // namespace cairn::config
