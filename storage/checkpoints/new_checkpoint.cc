#include "storage/checkpoints/new_checkpoint.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

#include "base/common/check.h"
#include "base/common/limits.h"
#include "base/common/return_if_error.h"
#include "storage/checkpoints/checkpoint_folder.h"
#include "storage/files/pacing.h"

namespace cairn::storage {
namespace {

/// Writeback starts after this many bytes, once the previous chunk is written. Otherwise dirty
/// pages would pile up, and a sync of the ledger would wait behind them.
constexpr std::uint64_t kCheckpointWritebackBytes = std::uint64_t{1} << 20;
/// A node below the disk floor accepts no blocks, not even the one that prunes. The margin holds
/// the blocks that arrive until then.
constexpr std::uint64_t kFreeBesideACheckpoint = kDiskFloorBytes + (std::uint64_t{8} << 20);

Status CheckRoomForCheckpoint(const FileDescriptor& file, const std::string& path) {
  struct statvfs disk{};
  if (::fstatvfs(file.get(), &disk) != 0 ||
      static_cast<std::uint64_t>(disk.f_bavail) * disk.f_frsize >= kFreeBesideACheckpoint) {
    return Status::Ok();
  }
  return Status::Other("the disk has no space for " + path + ": it must keep " +
                       std::to_string(kFreeBesideACheckpoint >> 20) +
                       " MiB free beside that file. Free space on that disk.");
}

}  // namespace

NewCheckpoint::NewCheckpoint(std::string directory, std::string path, FileDescriptor file)
    : directory_(std::move(directory)), path_(std::move(path)), file_(std::move(file)) {}

NewCheckpoint::~NewCheckpoint() {
  // Another builder may have reused the name. If the file stays, the next start deletes it.
  struct stat info{};
  if (file_.valid() && ::fstat(file_.get(), &info) == 0 && info.st_nlink > 0) {
    (void)::unlink(path_.c_str());
  }
}

Result<std::unique_ptr<NewCheckpoint>> NewCheckpoint::Create(const std::string& directory,
                                                             const std::string& path) {
  CAIRN_RETURN_IF_ERROR(MakeDirectories(CheckpointFolder(directory)));
  if (::unlink(path.c_str()) != 0 && errno != ENOENT) {
    return SystemError("delete", path, errno);
  }
  FileDescriptor file(::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (!file.valid()) {
    return SystemError("make", path, errno);
  }
  return std::unique_ptr<NewCheckpoint>(new NewCheckpoint(directory, path, std::move(file)));
}

Result<std::shared_ptr<CheckpointFile>> NewCheckpoint::Write(const std::string& directory,
                                                             const checkpoint::Source& source,
                                                             const CheckpointProgress& goes_on) {
  const Result<std::unique_ptr<NewCheckpoint>> created =
      Create(directory, CheckpointPath(directory, source.slot).append(kWrittenCheckpointEnding));
  CAIRN_RETURN_IF_ERROR(created.status());
  NewCheckpoint& made = *created.value();
  std::uint64_t offset = 0;
  Pacer pacer;
  const Result<checkpoint::IndexPtr> index = checkpoint::Write(source, [&](std::string_view bytes) {
    if (goes_on && !goes_on(bytes.size())) {
      return Status::Unavailable("the writing of " + made.path_ + " was stopped.");
    }
    pacer.Wrote(bytes.size());
    return made.Store(bytes, std::exchange(offset, offset + bytes.size()));
  });
  CAIRN_RETURN_IF_ERROR(index.status());
  made.index_ = index.value();
  const Result<std::shared_ptr<CheckpointFile>> old =
      CheckpointFile::Open(directory, source.slot, {});
  if (old.status().code() == Code::kOther) {
    return old.status();
  }
  if (old.ok() && old.value()->index()->digest() != made.index_->digest()) {
    return Status::Integrity(old.value()->path() + " has the digest " +
                             old.value()->index()->digest().Hex() + ", but the state gives " +
                             made.index_->digest().Hex() + ".");
  }
  return made.Publish(goes_on);
}

Result<std::unique_ptr<NewCheckpoint>> NewCheckpoint::Begin(const std::string& directory,
                                                            checkpoint::IndexPtr index) {
  Result<std::unique_ptr<NewCheckpoint>> created =
      Create(directory, CheckpointPath(directory, index->slot()).append(kFetchedCheckpointEnding));
  if (created.ok()) {
    NewCheckpoint& made = *created.value();
    made.missing_ = index->parts();
    made.present_.resize(index->parts());
    made.index_ = std::move(index);
  }
  return created;
}

Status NewCheckpoint::Store(std::string_view bytes, std::uint64_t offset) {
  CAIRN_CHECK(file_.valid(), "a checkpoint that is finished takes nothing more");
  unsent_ += bytes.size();
  Status written = WriteAt(file_, path_, bytes, offset);
  if (unsent_ >= kCheckpointWritebackBytes) {
    // A waiting call consumes the errors of earlier writes, so the final sync won't report them.
    constexpr unsigned kFlags = SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE;
    if (written.ok() && ::sync_file_range(file_.get(), 0, 0, kFlags) != 0 && errno != ENOSYS) {
      written = SystemError("write", path_, errno);
    }
    unsent_ = 0;
    return written.ok() ? CheckRoomForCheckpoint(file_, path_) : written;
  }
  return written;
}

Status NewCheckpoint::Put(std::size_t part, std::string_view bytes) {
  if (part >= index_->parts() || bytes.size() != index_->LengthOf(part)) {
    return index_->Check(part, bytes);
  }
  Status stored = Store(bytes, index_->OffsetOf(part));
  if (stored.ok() && !present_[part]) {
    present_[part] = true;
    --missing_;
  }
  return stored;
}

Result<std::shared_ptr<CheckpointFile>> NewCheckpoint::Finish(const CheckpointProgress& goes_on) {
  if (missing_ > 0) {
    return Status::Integrity(path_ + " lacks " + std::to_string(missing_) + " of its " +
                             std::to_string(index_->parts()) + " parts.");
  }
  CAIRN_RETURN_IF_ERROR(Store(checkpoint::kFileStart, 0));
  CAIRN_RETURN_IF_ERROR(Store(index_->bytes(), index_->offset()));
  CAIRN_RETURN_IF_ERROR(Store(index_->FileEnd(), index_->file_bytes() - checkpoint::kFileEndBytes));
  return Publish(goes_on);
}

Result<std::shared_ptr<CheckpointFile>> NewCheckpoint::Publish(const CheckpointProgress& goes_on) {
  if (::fsync(file_.get()) != 0) {
    return SystemError("sync", path_, errno);
  }
  const Result<std::shared_ptr<CheckpointFile>> unnamed = CheckpointFile::Attach(path_, index_);
  CAIRN_RETURN_IF_ERROR(unnamed.status());
  CAIRN_RETURN_IF_ERROR(unnamed.value()->Verify(goes_on));
  const std::string path = CheckpointPath(directory_, index_->slot());
  CAIRN_RETURN_IF_ERROR(MoveDurably(path_, path));
  file_ = FileDescriptor();
  // An earlier run may have crashed between creating the folder and syncing its name.
  CAIRN_RETURN_IF_ERROR(SyncDirectory(directory_));
  return CheckpointFile::Attach(path, index_);
}

}  // namespace cairn::storage
