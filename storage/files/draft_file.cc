#include "storage/files/draft_file.h"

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

namespace cairn::storage {
namespace {

/// Writeback starts after each chunk of this size. A single large sync at the end would delay the
/// syncs of a node on the same disk.
constexpr std::uint64_t kWriteBehindBytes = std::uint64_t{4} << 20;
constexpr std::string_view kOtherPlace = "Name another place for the file.";

std::atomic<const char*> draft_to_remove = nullptr;

void RemoveDraftAndEnd(int number) {
  if (const char* const path = draft_to_remove.load()) {
    ::unlink(path);
  }
  std::signal(number, SIG_DFL);
  std::raise(number);
}

void KeepAtSignals(const std::string& draft) {
  const char* path = draft.c_str();
  draft_to_remove.compare_exchange_strong(path, nullptr);
}

bool DraftHasName(const FileDescriptor& file, const std::string& path) {
  struct stat open{};
  struct stat named{};
  return ::fstat(file.get(), &open) == 0 && ::lstat(path.c_str(), &named) == 0 &&
         open.st_ino == named.st_ino && open.st_dev == named.st_dev;
}

/// NFS grants an exclusive lock only on a file that is open for writing.
FileDescriptor OpenLeftDraft(const std::string& path) {
  constexpr int kFlags = O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC;
  const int writable = ::open(path.c_str(), O_RDWR | kFlags);
  return FileDescriptor(writable >= 0 ? writable : ::open(path.c_str(), O_RDONLY | kFlags));
}

/// Only the process that has locked the file at `path` may remove or rename it.
bool LockDraft(const FileDescriptor& file, const std::string& path) {
  // Some file systems have no locks.
  return (::flock(file.get(), LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK) &&
         DraftHasName(file, path);
}

Status DraftFailure(std::string_view what, const std::string& path, int error = errno) {
  return Status::Other(
      "could not " + std::string(what) + " " + path + ": " + ErrnoText(error) + ". " +
      (error == ENOSPC || error == EDQUOT ? "Free some space, or name another path."
       : error == ENOENT                  ? "Make its directory first."
                                          : std::string(kOtherPlace)));
}

}  // namespace

Result<std::unique_ptr<DraftFile>> DraftFile::Begin(const std::string& path) {
  const std::string draft = path + ".new";
  const Status busy =
      Status::Other("another process is writing " + draft + "; wait for it, or name another file");
  // A stale file is not reused, because other users may be able to read it.
  const FileDescriptor left = OpenLeftDraft(draft);
  if (left.valid() && !LockDraft(left, draft)) {
    return busy;
  }
  if (left.valid() && ::unlink(draft.c_str()) != 0) {
    return DraftFailure("remove", draft);
  }
  FileDescriptor file(::open(draft.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (!file.valid()) {
    return DraftFailure("create", draft);
  }
  if (!LockDraft(file, draft)) {
    return busy;
  }
  return std::unique_ptr<DraftFile>(new DraftFile(path, std::move(file)));
}

DraftFile::DraftFile(std::string path, FileDescriptor file)
    : path_(std::move(path)), draft_(path_ + ".new"), file_(std::move(file)) {}

void DraftFile::RemoveAtSignals() {
  draft_to_remove = draft_.c_str();
  for (const int number : {SIGINT, SIGTERM, SIGHUP}) {
    if (const auto before = std::signal(number, RemoveDraftAndEnd); before != SIG_DFL) {
      std::signal(number, before);
    }
  }
}

DraftFile::~DraftFile() {
  KeepAtSignals(draft_);
  if (!renamed_ && DraftHasName(file_, draft_)) {
    ::unlink(draft_.c_str());
  }
}

Status DraftFile::Append(std::string_view bytes) {
  if (const int error = system::WriteAt(file_.get(), bytes, size_); error != 0) {
    return DraftFailure("write", draft_, error);
  }
  size_ += bytes.size();
  if (size_ - on_its_way_ >= kWriteBehindBytes) {
    // This call does not wait, so the final sync reports any write error.
    (void)::sync_file_range(file_.get(), static_cast<off_t>(on_its_way_),
                            static_cast<off_t>(size_ - on_its_way_), SYNC_FILE_RANGE_WRITE);
    on_its_way_ = size_;
  }
  return Status::Ok();
}

Status DraftFile::Publish() {
  if (::fsync(file_.get()) != 0) {
    return DraftFailure("sync", draft_);
  }
  KeepAtSignals(draft_);
  // On a file system without locks, another process may have put its own partial file here.
  if (!DraftHasName(file_, draft_)) {
    return Status::Other("another process has removed or replaced " + draft_ + "; try again");
  }
  if (std::rename(draft_.c_str(), path_.c_str()) != 0) {
    return DraftFailure("rename", draft_);
  }
  renamed_ = true;
  return SyncDirectory(std::filesystem::path(AbsolutePath(path_)).parent_path());
}

}  // namespace cairn::storage
