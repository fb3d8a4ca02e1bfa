#include "storage/files/atomic_file_writer.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <filesystem>
#include <utility>

#include "base/common/return_if_error.h"

namespace cairn::storage {
namespace {

/// Writeback starts after each chunk of this size. A single large sync at the end would delay the
/// syncs of a node on the same disk.
constexpr std::uint64_t kWriteBehindBytes = std::uint64_t{4} << 20;
constexpr std::string_view kOtherPathAdvice = "Name another place for the file.";

std::atomic<const char*> temp_path_to_remove = nullptr;

void RemoveTempFileAndExit(int signal_number) {
  if (const char* const path = temp_path_to_remove.load()) {
    ::unlink(path);
  }
  std::signal(signal_number, SIG_DFL);
  std::raise(signal_number);
}

void CancelRemoveOnSignal(const std::string& temp_path) {
  const char* path = temp_path.c_str();
  temp_path_to_remove.compare_exchange_strong(path, nullptr);
}

bool IsFileAtPath(const FileDescriptor& file, const std::string& path) {
  struct stat open{};
  struct stat named{};
  return ::fstat(file.get(), &open) == 0 && ::lstat(path.c_str(), &named) == 0 &&
         open.st_ino == named.st_ino && open.st_dev == named.st_dev;
}

/// NFS grants an exclusive lock only on a file that is open for writing.
FileDescriptor OpenStaleTempFile(const std::string& path) {
  constexpr int kFlags = O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC;
  const int writable = ::open(path.c_str(), O_RDWR | kFlags);
  return FileDescriptor(writable >= 0 ? writable : ::open(path.c_str(), O_RDONLY | kFlags));
}

/// Only the process that has locked the file at `path` may remove or rename it.
bool LockTempFile(const FileDescriptor& file, const std::string& path) {
  // Some file systems have no locks.
  return (::flock(file.get(), LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK) &&
         IsFileAtPath(file, path);
}

Status TempFileError(std::string_view what, const std::string& path, int error = errno) {
  return Status::Other(
      "could not " + std::string(what) + " " + path + ": " + ErrnoText(error) + ". " +
      (error == ENOSPC || error == EDQUOT ? "Free some space, or name another path."
       : error == ENOENT                  ? "Make its directory first."
                                          : std::string(kOtherPathAdvice)));
}

}  // namespace

Result<std::unique_ptr<AtomicFileWriter>> AtomicFileWriter::Create(const std::string& path,
                                                                   const std::string& temp_path,
                                                                   mode_t mode) {
  const Status busy = Status::Other("another process is writing " + temp_path +
                                    "; wait for it, or name another file");
  // A stale file is not reused, because other users may be able to read it.
  const FileDescriptor stale = OpenStaleTempFile(temp_path);
  if (stale.valid() && !LockTempFile(stale, temp_path)) {
    return busy;
  }
  if (stale.valid() && ::unlink(temp_path.c_str()) != 0) {
    return TempFileError("remove", temp_path);
  }
  FileDescriptor file(::open(temp_path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (!file.valid()) {
    return TempFileError("create", temp_path);
  }
  if (!LockTempFile(file, temp_path)) {
    return busy;
  }
  (void)::fchmod(file.get(), mode);  // Some file systems have no modes.
  return std::unique_ptr<AtomicFileWriter>(new AtomicFileWriter(path, temp_path, std::move(file)));
}

AtomicFileWriter::AtomicFileWriter(std::string path, std::string temp_path, FileDescriptor file)
    : path_(std::move(path)), temp_path_(std::move(temp_path)), file_(std::move(file)) {}

void AtomicFileWriter::RemoveOnSignal() {
  temp_path_to_remove = temp_path_.c_str();
  for (const int signal_number : {SIGINT, SIGTERM, SIGHUP}) {
    if (const auto previous = std::signal(signal_number, RemoveTempFileAndExit);
        previous != SIG_DFL) {
      std::signal(signal_number, previous);
    }
  }
}

AtomicFileWriter::~AtomicFileWriter() {
  CancelRemoveOnSignal(temp_path_);
  if (!renamed_ && IsFileAtPath(file_, temp_path_)) {
    ::unlink(temp_path_.c_str());
  }
}

Status AtomicFileWriter::Append(std::string_view bytes) {
  if (const int error = system::WriteAt(file_.get(), bytes, size_); error != 0) {
    return TempFileError("write", temp_path_, error);
  }
  size_ += bytes.size();
  if (size_ - writeback_offset_ >= kWriteBehindBytes) {
    // This call does not wait, so the final sync reports any write error.
    (void)::sync_file_range(file_.get(), static_cast<off_t>(writeback_offset_),
                            static_cast<off_t>(size_ - writeback_offset_), SYNC_FILE_RANGE_WRITE);
    writeback_offset_ = size_;
  }
  return Status::Ok();
}

Status AtomicFileWriter::Publish(const std::function<Status()>& approve) {
  if (::fsync(file_.get()) != 0) {
    return TempFileError("sync", temp_path_);
  }
  CancelRemoveOnSignal(temp_path_);
  // On a file system without locks, another process may have put its own partial file here.
  if (!IsFileAtPath(file_, temp_path_)) {
    return Status::Other("another process has removed or replaced " + temp_path_ + "; try again");
  }
  CAIRN_RETURN_IF_ERROR(approve ? approve() : Status::Ok());
  if (std::rename(temp_path_.c_str(), path_.c_str()) != 0) {
    return TempFileError("rename", temp_path_);
  }
  renamed_ = true;
  return SyncDirectory(std::filesystem::path(AbsolutePath(path_)).parent_path());
}

}  // namespace cairn::storage
