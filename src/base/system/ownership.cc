#include "base/system/ownership.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>

#include "base/system/file.h"

namespace cairn::system {

bool IsUntrustedPath(const std::string& path) {
  struct stat file{};
  struct stat folder{};
  return ::lstat(path.c_str(), &file) == 0 && file.st_uid != 0 && file.st_uid != ::geteuid() &&
         ::stat(std::filesystem::path(path).parent_path().c_str(), &folder) == 0 &&
         (folder.st_mode & S_IWOTH) != 0;
}

void ChownToFolderOwner(const std::string& path) {
  // fstat and fchownat share a descriptor, so the user can't swap the folder between them.
  const std::filesystem::path file(path);
  const FileDescriptor folder(::open(file.parent_path().c_str(), O_PATH | O_CLOEXEC));
  struct stat owner{};
  if (::geteuid() == 0 && ::fstat(folder.get(), &owner) == 0 && owner.st_uid != 0) {
    [[maybe_unused]] const int failed = ::fchownat(folder.get(), file.filename().c_str(),
                                                   owner.st_uid, owner.st_gid, AT_SYMLINK_NOFOLLOW);
  }
}

std::error_code CreateDirectoriesForOwner(const std::string& path) {
  std::error_code error;
  std::filesystem::path folder;
  for (const std::filesystem::path& name : std::filesystem::path(path)) {
    if (folder /= name; !error && std::filesystem::create_directory(folder, error)) {
      ChownToFolderOwner(folder);
      SyncParentDirectory(folder);
    }
  }
  return error;
}

std::string AdviceIfRootOwns(const std::string& path) {
  const std::filesystem::path folder = std::filesystem::path(path).parent_path();
  struct stat info{};
  return ::stat(folder.c_str(), &info) == 0 && info.st_uid == 0 &&
                 ::access(folder.c_str(), W_OK) != 0
             ? " (root owns its folder, as after `sudo -E`: ask root to give you " +
                   folder.string() +
                   " with `chown -R`, or set $XDG_STATE_HOME to a directory of your own)"
             : "";
}

}  // namespace cairn::system
