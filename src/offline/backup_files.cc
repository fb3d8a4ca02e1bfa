#include "offline/backup_files.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <memory>
#include <utility>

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

Result<InputFile> OpenInputFile(const std::string& path, const std::string& verb) {
  const std::string wanted = "a file that `cairn " + verb + "` wrote";
  struct stat info{};
  if (path == "-" && ::isatty(STDIN_FILENO) == 1) {
    return Status::Usage("standard input is a terminal; name a file, or pipe the " + verb + " in");
  }
  if (path == "-" ? ::fstat(STDIN_FILENO, &info) != 0
                  : ::stat(path.c_str(), &info) != 0 || ::access(path.c_str(), R_OK) != 0) {
    const int error = errno;
    return Status::Usage(
        storage::SystemError("read", path, error, "Name " + wanted + ".").message());
  }
  if (S_ISDIR(info.st_mode)) {
    return Status::Usage(path + " is a directory; name " + wanted);
  }
  return InputFile{SourceAt(path), S_ISREG(info.st_mode)
                                       ? std::optional(static_cast<std::uint64_t>(info.st_size))
                                       : std::nullopt};
}

Result<BackupFiles> OpenBackupFiles(const std::vector<std::string>& paths) {
  if (std::ranges::count(paths, "-") > 1) {
    return Status::Usage("standard input can be read only once; join the files with `cat`");
  }
  BackupFiles files;
  bool sized = true;
  for (const std::string& path : paths) {
    Result<InputFile> file = OpenInputFile(path, "backup");
    if (!file.ok()) {
      return file.status();
    }
    sized = sized && file->bytes;
    files.bytes = sized ? files.bytes + *file->bytes : 0;
    files.sources.push_back(std::move(file).value().source);
  }
  return files;
}

}  // namespace cairn::offline
