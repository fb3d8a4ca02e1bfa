#include <cstdlib>
#include <filesystem>
#include <system_error>
#include <vector>

#include "config/cluster.h"
#include "system/home.h"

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

}  // namespace

Result<std::string> FindClusterFile(const std::string& flag) {
  if (!flag.empty()) {
    return NamedFile(flag);
  }
  const char* variable = std::getenv("CAIRN_CONFIG");
  if (variable != nullptr && *variable != '\0') {
    return NamedFile(variable);
  }
  std::vector<std::string> places = {Normal("data/cluster.toml")};
  if (const std::string directory = ProgramDirectory(); !directory.empty()) {
    places.push_back(Normal(directory + "/../data/cluster.toml"));
  }
  std::string searched;
  for (const std::string& place : places) {
    std::error_code error;
    if (fs::exists(place, error)) {
      return place;
    }
    searched += (searched.empty() ? "" : " and ") + place;
  }
  return Status::Usage("there is no cluster file: looked for " + searched +
                       "; name one with --config FILE or in the variable CAIRN_CONFIG");
}

std::string DefaultDataDirectory(const Cluster& cluster, NodeId id) {
  return (fs::path(cluster.path).parent_path() / ("node" + std::to_string(id))).string();
}

}  // namespace cairn::config
