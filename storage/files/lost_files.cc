#include "storage/files/lost_files.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>

#include "base/common/return_if_error.h"
#include "storage/files/files.h"
#include "storage/files/quarantine.h"
#include "storage/files/tracked_files.h"

namespace cairn::storage {
namespace {

Status CheckMayRestore(const std::string& root, const HeldFiles& files) {
  if (IsLost(root + "/LOCK") && IsLost(root + "/identity") && IsLost(root + "/guard")) {
    return Status::Other("the data directory " + root + " was wiped or overwritten.");
  }
  std::uint64_t bytes = 0;
  for (const auto& [path, source] : files) {
    if (!IsLost(path)) {
      continue;
    }
    struct stat held{};
    struct stat folder{};
    if (::stat(source.c_str(), &held) != 0) {
      return Status::Other("it holds no descriptor of " + path + " (see ulimit -Hn).");
    }
    if (S_ISDIR(held.st_mode) && ::stat(path.substr(0, path.rfind('/')).c_str(), &folder) == 0 &&
        folder.st_dev != held.st_dev) {
      return Status::Other("the file system of " + path + " is no longer there.");
    }
    bytes += static_cast<std::uint64_t>(held.st_size);
  }
  std::error_code ignored;
  return std::filesystem::space(root, ignored).available >= bytes
             ? Status::Ok()
             : Status::Other("it needs " + std::to_string(bytes) + " bytes of free space.");
}

Status RestoreFile(const std::string& root, const std::string& path, const std::string& source) {
  std::error_code error;
  const std::string copy = path + ".restoring";
  std::filesystem::remove(copy, error);
  std::filesystem::is_directory(source, error)
      ? std::filesystem::create_directory(copy, source, error)
      : std::filesystem::copy_file(source, copy, error);
  const FileDescriptor written(::open(copy.c_str(), O_RDONLY | O_CLOEXEC));
  if (error || ::fsync(written.get()) != 0) {
    return SystemError("write", copy, error ? error.value() : errno);
  }
  if (std::filesystem::exists(std::filesystem::symlink_status(path, error))) {
    CAIRN_RETURN_IF_ERROR(
        MoveToQuarantine(root, path.substr(root.size() + 1), "replacement").status());
  }
  return MoveDurably(copy, path);
}

}  // namespace

Status RestoreLostFiles() {
  return FreezeIfLost([](const std::string& root, const HeldFiles& files, const auto& on_progress) {
    static Status
        copy_error;  // A failed copy is not repeated, because that would fill quarantine/.
    CAIRN_RETURN_IF_ERROR(copy_error);
    CAIRN_RETURN_IF_ERROR(CheckMayRestore(root, files));
    const std::string lock_path = root + "/LOCK";
    const FileDescriptor lock(::open(lock_path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
    if (IsLost(lock_path) && ::flock(lock.get(), LOCK_EX | LOCK_NB) != 0) {
      return Status::Other("another process may be using " + lock_path + ".");
    }
    for (const auto& [path, source] : files) {  // A folder comes before its files.
      if (copy_error.ok() && path != lock_path && IsLost(path)) {
        on_progress();
        copy_error = RestoreFile(root, path, source);
      }
    }
    return copy_error;
  });
}

}  // namespace cairn::storage
