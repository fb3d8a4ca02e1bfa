#include "base/system/ownership.h"

#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>

namespace cairn::system {

bool IsOfAStranger(const std::string& path) {
  struct stat file{};
  struct stat folder{};
  return ::lstat(path.c_str(), &file) == 0 && file.st_uid != 0 && file.st_uid != ::geteuid() &&
         ::stat(std::filesystem::path(path).parent_path().c_str(), &folder) == 0 &&
         (folder.st_mode & S_IWOTH) != 0;
}

}  // namespace cairn::system
