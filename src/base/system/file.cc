#include "base/system/file.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>

#include "base/system/clock.h"

namespace cairn::system {
namespace {

using Step = FileError::Step;

/// Time for the writer of a pipe to fill it again.
constexpr Micros kPipeRefillTimeout = 20'000;

bool WaitReadable(int descriptor, Micros deadline) {
  pollfd input{descriptor, POLLIN, 0};
  return ::poll(&input, 1,
                static_cast<int>((deadline - std::min(deadline, MonotonicNow())) / 1000)) > 0;
}

Result<std::string> ReadUpTo(int descriptor, std::size_t max_bytes, bool wait_for_eof) {
  constexpr std::size_t kChunkBytes = std::size_t{64} * 1024;
  std::string text;
  std::size_t length = 0;
  const Micros deadline = MonotonicNow() + kPipeRefillTimeout;
  while (length < max_bytes &&
         (wait_for_eof || length == 0 || WaitReadable(descriptor, deadline))) {
    text.resize(std::min(max_bytes, length + kChunkBytes));
    const ssize_t got = ::read(descriptor, text.data() + length, text.size() - length);
    if (got < 0 && errno != EINTR) {
      return Status::Other(std::strerror(errno));
    }
    if (got == 0) {
      break;
    }
    length += got > 0 ? static_cast<std::size_t>(got) : 0;
  }
  text.resize(length);
  return text;
}

}  // namespace

FileDescriptor& FileDescriptor::operator=(FileDescriptor&& other) noexcept {
  std::swap(fd_, other.fd_);
  return *this;
}

FileDescriptor::~FileDescriptor() {
  if (fd_ >= 0) {
    (void)::close(fd_);
  }
}

Result<std::string> ReadAll(int descriptor, std::size_t max_bytes) {
  return ReadUpTo(descriptor, max_bytes, true);
}

Result<std::string> ReadSome(int descriptor, std::size_t max_bytes) {
  return ReadUpTo(descriptor, max_bytes, false);
}

int WriteAt(int descriptor, std::string_view bytes, std::size_t offset) {
  while (!bytes.empty()) {
    const ssize_t wrote =
        ::pwrite(descriptor, bytes.data(), bytes.size(), static_cast<off_t>(offset));
    if (wrote > 0) {
      bytes.remove_prefix(static_cast<std::size_t>(wrote));
      offset += static_cast<std::size_t>(wrote);
    } else if (wrote == 0 || errno != EINTR) {
      return wrote == 0 ? EIO : errno;
    }
  }
  return 0;
}

FileError SyncDirectory(const std::string& path) {
  const FileDescriptor directory(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!directory.valid()) {
    return {Step::kSyncDirectory, errno, "open the directory", path};
  }
  if (::fsync(directory.get()) != 0 && errno != EINVAL && errno != ENOTSUP) {
    return {Step::kSyncDirectory, errno, "sync the directory", path,
            "Check the disk; what was last written there may be lost."};
  }
  return {};
}

void SyncParentDirectory(const std::string& path) {
  std::error_code ignored;
  const std::filesystem::path resolved = std::filesystem::canonical(path, ignored);
  (void)SyncDirectory(resolved.parent_path().string());
}

FileError CreateFile(const std::string& path, std::string_view content,
                     std::optional<mode_t> mode) {
  const FileDescriptor file(
      ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode.value_or(0600)));
  if (!file.valid()) {
    return {Step::kCreate, errno, "make", path};
  }
  if (mode) {
    (void)::fchmod(file.get(), *mode);
  }
  if (const int error = WriteAt(file.get(), content, 0); error != 0) {
    return {Step::kWrite, error, "write", path};
  }
  return ::fsync(file.get()) == 0 ? FileError() : FileError{Step::kWrite, errno, "sync", path};
}

FileError ReplaceFile(const std::string& path, const std::string& temporary,
                      std::string_view content, std::optional<mode_t> mode,
                      const std::function<bool()>& approve) {
  if (FileError error = CreateFile(temporary, content, mode);
      error.error_number != 0 || (approve && !approve())) {
    return error;
  }
  if (::rename(temporary.c_str(), path.c_str()) != 0) {
    return {Step::kRename, errno, "rename " + temporary + " to", path};
  }
  return SyncDirectory(std::filesystem::path(path).parent_path().string());
}

}  // namespace cairn::system
