#include "base/system/scratch_file.h"

#include <fcntl.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <system_error>

#include "base/common/check.h"
#include "base/common/return_if_error.h"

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

Status ScratchFile::IoError(const char* what, int error) const {
  return {error == ENOSPC || error == EDQUOT ? Code::kFull : Code::kOther,
          std::string("could not ") + what + " a temporary file in " + folder_ + ": " +
              std::generic_category().message(error)};
}

Status ScratchFile::Open() {
  file_ = FileDescriptor(::open(folder_.c_str(), O_TMPFILE | O_RDWR | O_CLOEXEC, 0600));
  if (!file_.valid() && errno == EOPNOTSUPP) {  // The file system lacks O_TMPFILE.
    std::string path = folder_ + "/scratch-XXXXXX";
    file_ = FileDescriptor(::mkostemp(path.data(), O_CLOEXEC));
    if (file_.valid()) {
      ::unlink(path.c_str());
    }
  }
  return file_.valid() ? Status::Ok() : IoError("make", errno);
}

Status ScratchFile::Append(std::string_view bytes) {
  pending_ += bytes;
  return pending_.size() < kScratchBufferBytes ? Status::Ok() : Flush();
}

Status ScratchFile::Flush() {
  CAIRN_RETURN_IF_ERROR(file_.valid() ? Status::Ok() : Open());
  if (struct statvfs disk{}; ::fstatvfs(file_.get(), &disk) == 0 &&
                             disk.f_bavail * disk.f_frsize < reserve_bytes_ + pending_.size()) {
    return Status::Full(folder_ + " has no space for a temporary file of more than " +
                        std::to_string(written_ >> 20) + " MiB, beside " +
                        std::to_string(reserve_bytes_ >> 20) + " MiB that stay free");
  }
  if (const int error = WriteAt(file_.get(), pending_, written_); error != 0) {
    return IoError("write", error);
  }
  // Start writeback, because gigabytes of dirty pages would delay other syncs on this disk.
  constexpr unsigned kFlags = SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE;
  if (::sync_file_range(file_.get(), 0, 0, kFlags) != 0 && (errno == EIO || errno == ENOSPC)) {
    return IoError("write", errno);
  }
  written_ += pending_.size();
  pending_.clear();
  return Status::Ok();
}

Status ScratchFile::Read(std::uint64_t offset, std::span<char> buffer) const {
  CAIRN_CHECK(offset + buffer.size() <= bytes(), "only what was appended is read");
  const std::size_t in_file =
      std::min<std::uint64_t>(buffer.size(), written_ - std::min(offset, written_));
  if (const int error = ReadAt(file_.get(), offset, buffer.first(in_file)); error != 0) {
    return IoError("read", error);
  }
  if (in_file < buffer.size()) {
    pending_.copy(buffer.data() + in_file, buffer.size() - in_file, offset + in_file - written_);
  }
  return Status::Ok();
}

}  // namespace cairn::system
