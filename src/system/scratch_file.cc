#include "system/scratch_file.h"

#include <fcntl.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <system_error>

#include "common/check.h"

namespace cairn::system {
namespace {

constexpr std::size_t kScratchBufferBytes = std::size_t{4} << 20;

}  // namespace

std::string ScratchFolder() {
  const char* const chosen = std::getenv("TMPDIR");
  return chosen != nullptr && *chosen != '\0' ? chosen : "/var/tmp";
}

int ReadAt(int fd, std::uint64_t offset, std::span<char> buffer) {
  while (!buffer.empty()) {
    const ssize_t count = ::pread(fd, buffer.data(), buffer.size(), static_cast<off_t>(offset));
    if (count > 0) {
      offset += static_cast<std::uint64_t>(count);
      buffer = buffer.subspan(static_cast<std::size_t>(count));
    } else if (count == 0 || errno != EINTR) {
      return count == 0 ? ENODATA : errno;
    }
  }
  return 0;
}

ScratchFile::~ScratchFile() {
  if (fd_ >= 0) {
    ::close(fd_);
  }
}

Status ScratchFile::Failure(const char* what, int error) const {
  return {error == ENOSPC || error == EDQUOT ? Code::kFull : Code::kOther,
          std::string("could not ") + what + " a temporary file in " + folder_ + ": " +
              std::generic_category().message(error)};
}

Status ScratchFile::Open() {
  fd_ = ::open(folder_.c_str(), O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
  if (fd_ < 0 && errno == EOPNOTSUPP) {  // The file system has no files without a name.
    std::string path = folder_ + "/scratch-XXXXXX";
    fd_ = ::mkostemp(path.data(), O_CLOEXEC);
    if (fd_ >= 0) {
      ::unlink(path.c_str());
    }
  }
  return fd_ >= 0 ? Status::Ok() : Failure("make", errno);
}

Status ScratchFile::Append(std::string_view bytes) {
  pending_ += bytes;
  return pending_.size() < kScratchBufferBytes ? Status::Ok() : Flush();
}

Status ScratchFile::Flush() {
  if (Status opened = fd_ >= 0 ? Status::Ok() : Open(); !opened.ok()) {
    return opened;
  }
  if (struct statvfs disk{};
      ::fstatvfs(fd_, &disk) == 0 && disk.f_bavail * disk.f_frsize < spared_ + pending_.size()) {
    return Status::Full(folder_ + " has no room for a temporary file of more than " +
                        std::to_string(written_ >> 20) + " MiB, beside " +
                        std::to_string(spared_ >> 20) + " MiB that stay free");
  }
  for (std::string_view rest = pending_; !rest.empty();) {
    const ssize_t count = ::write(fd_, rest.data(), rest.size());
    if (count < 0 && errno != EINTR) {
      return Failure("write", errno);
    }
    rest.remove_prefix(static_cast<std::size_t>(std::max<ssize_t>(count, 0)));
  }
  // Gigabytes that wait to be written would delay the syncs of others on this disk.
  if (::sync_file_range(fd_, 0, 0, SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE) != 0 &&
      (errno == EIO || errno == ENOSPC)) {
    return Failure("write", errno);
  }
  written_ += pending_.size();
  pending_.clear();
  return Status::Ok();
}

Status ScratchFile::Read(std::uint64_t offset, std::span<char> buffer) const {
  CAIRN_CHECK(offset + buffer.size() <= bytes(), "only what was appended is read");
  const std::size_t in_file =
      std::min<std::uint64_t>(buffer.size(), written_ - std::min(offset, written_));
  if (const int error = ReadAt(fd_, offset, buffer.first(in_file)); error != 0) {
    return Failure("read", error);
  }
  if (in_file < buffer.size()) {
    pending_.copy(buffer.data() + in_file, buffer.size() - in_file, offset + in_file - written_);
  }
  return Status::Ok();
}

}  // namespace cairn::system
