#include "offline/backup_files.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <memory>

#include "storage/files/files.h"

namespace cairn::offline {
namespace {

Result<std::size_t> ReadBackupBytes(int file, const std::string& name, std::span<char> buffer) {
  for (;;) {
    const ssize_t count = ::read(file, buffer.data(), buffer.size());
    if (count >= 0) {
      return static_cast<std::size_t>(count);
    }
    if (errno == EAGAIN) {  // Another process has made the input non-blocking.
      pollfd input{file, POLLIN, 0};
      (void)::poll(&input, 1, -1);
    } else if (errno != EINTR) {
      return storage::SystemError("read", name, errno);
    }
  }
}

backup::Source SourceAt(const std::string& path) {
  if (path == "-") {
    const std::string name = "standard input";
    return {name,
            [name](std::span<char> buffer) { return ReadBackupBytes(STDIN_FILENO, name, buffer); }};
  }
  return {path, [path, file = std::make_shared<storage::FileDescriptor>()](std::span<char> buffer) {
            if (!file->valid()) {
              *file = storage::FileDescriptor(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
            }
            return file->valid() ? ReadBackupBytes(file->get(), path, buffer)
                                 : storage::SystemError("open", path, errno);
          }};
}

}  // namespace

Result<BackupFiles> OpenBackupFiles(const std::vector<std::string>& paths) {
  if (std::ranges::count(paths, "-") > 1) {
    return Status::Usage("standard input can be read only once; join the files with `cat`");
  }
  BackupFiles files;
  bool sized = true;
  for (const std::string& path : paths) {
    struct stat info{};
    if (path == "-" && ::isatty(STDIN_FILENO) == 1) {
      return Status::Usage("standard input is a terminal; name a file, or pipe the backup in");
    }
    if (path == "-" ? ::fstat(STDIN_FILENO, &info) != 0
                    : ::stat(path.c_str(), &info) != 0 || ::access(path.c_str(), R_OK) != 0) {
      return Status::Usage(
          storage::SystemError("read", path, errno, "Name a file that `cairn backup` wrote.")
              .message());
    }
    if (S_ISDIR(info.st_mode)) {
      return Status::Usage(path + " is a directory; name a file that `cairn backup` wrote");
    }
    sized = sized && S_ISREG(info.st_mode);
    files.bytes = sized ? files.bytes + static_cast<std::uint64_t>(info.st_size) : 0;
    files.sources.push_back(SourceAt(path));
  }
  return files;
}

}  // namespace cairn::offline
