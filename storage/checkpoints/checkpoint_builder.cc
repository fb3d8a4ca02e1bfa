#include "storage/checkpoints/checkpoint_builder.h"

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
constexpr std::uint64_t kCheckpointReserveBytes = kDiskFloorBytes + (std::uint64_t{8} << 20);

Status CheckSpaceForCheckpoint(const FileDescriptor& file, const std::string& path) {
  struct statvfs disk{};
  if (::fstatvfs(file.get(), &disk) != 0 ||
      static_cast<std::uint64_t>(disk.f_bavail) * disk.f_frsize >= kCheckpointReserveBytes) {
    return Status::Ok();
  }
  return Status::Other("the disk has no space for " + path + ": it must keep " +
                       std::to_string(kCheckpointReserveBytes >> 20) +
                       " MiB free beside that file. Free space on that disk.");
}

}  // namespace

CheckpointBuilder::CheckpointBuilder(std::string directory, std::string path, FileDescriptor file)
    : directory_(std::move(directory)), path_(std::move(path)), file_(std::move(file)) {}

CheckpointBuilder::~CheckpointBuilder() {
  // Another builder may have reused the name. If the file stays, the next start deletes it.
  struct stat info{};
  if (file_.valid() && ::fstat(file_.get(), &info) == 0 && info.st_nlink > 0) {
    (void)::unlink(path_.c_str());
  }
}

Result<std::unique_ptr<CheckpointBuilder>> CheckpointBuilder::Create(const std::string& directory,
                                                                     const std::string& path) {
  CAIRN_RETURN_IF_ERROR(MakeDirectories(CheckpointFolder(directory)));
  if (::unlink(path.c_str()) != 0 && errno != ENOENT) {
    return SystemError("delete", path, errno);
  }
  FileDescriptor file(::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (!file.valid()) {
    return SystemError("make", path, errno);
  }
  return std::unique_ptr<CheckpointBuilder>(
      new CheckpointBuilder(directory, path, std::move(file)));
}

Result<std::shared_ptr<CheckpointFile>> CheckpointBuilder::Write(
    const std::string& directory, const checkpoint::Source& source,
    const CheckpointProgress& on_progress) {
  const Result<std::unique_ptr<CheckpointBuilder>> created =
      Create(directory, CheckpointPath(directory, source.slot).append(kWrittenCheckpointSuffix));
  CAIRN_RETURN_IF_ERROR(created.status());
  CheckpointBuilder& builder = *created.value();
  std::uint64_t offset = 0;
  Pacer pacer;
  const Result<checkpoint::IndexPtr> index = checkpoint::Write(source, [&](std::string_view bytes) {
    if (on_progress && !on_progress(bytes.size())) {
      return Status::Unavailable("the writing of " + builder.path_ + " was stopped.");
    }
    pacer.OnWrite(bytes.size());
    return builder.WriteBytes(bytes, std::exchange(offset, offset + bytes.size()));
  });
  CAIRN_RETURN_IF_ERROR(index.status());
  builder.index_ = index.value();
  const Result<std::shared_ptr<CheckpointFile>> old =
      CheckpointFile::Open(directory, source.slot, {});
  if (old.status().code() == Code::kOther) {
    return old.status();
  }
  if (old.ok() && old.value()->index()->digest() != builder.index_->digest()) {
    return Status::Integrity(old.value()->path() + " has the digest " +
                             old.value()->index()->digest().Hex() + ", but the state gives " +
                             builder.index_->digest().Hex() + ".");
  }
  return builder.Publish(on_progress);
}

Result<std::unique_ptr<CheckpointBuilder>> CheckpointBuilder::Begin(const std::string& directory,
                                                                    checkpoint::IndexPtr index) {
  Result<std::unique_ptr<CheckpointBuilder>> created =
      Create(directory, CheckpointPath(directory, index->slot()).append(kFetchedCheckpointSuffix));
  if (created.ok()) {
    CheckpointBuilder& builder = *created.value();
    builder.missing_parts_ = index->part_count();
    builder.has_part_.resize(index->part_count());
    builder.index_ = std::move(index);
  }
  return created;
}

Status CheckpointBuilder::WriteBytes(std::string_view bytes, std::uint64_t offset) {
  CAIRN_CHECK(file_.valid(), "a checkpoint that is finished takes nothing more");
  dirty_bytes_ += bytes.size();
  Status written = WriteAt(file_, path_, bytes, offset);
  if (dirty_bytes_ >= kCheckpointWritebackBytes) {
    // A waiting call consumes the errors of earlier writes, so the final sync won't report them.
    constexpr unsigned kFlags = SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE;
    if (written.ok() && ::sync_file_range(file_.get(), 0, 0, kFlags) != 0 && errno != ENOSYS) {
      written = SystemError("write", path_, errno);
    }
    dirty_bytes_ = 0;
    return written.ok() ? CheckSpaceForCheckpoint(file_, path_) : written;
  }
  return written;
}

Status CheckpointBuilder::PutPart(std::size_t part, std::string_view bytes) {
  if (part >= index_->part_count() || bytes.size() != index_->PartLength(part)) {
    return index_->CheckPart(part, bytes);
  }
  Status stored = WriteBytes(bytes, index_->PartOffset(part));
  if (stored.ok() && !has_part_[part]) {
    has_part_[part] = true;
    --missing_parts_;
  }
  return stored;
}

Result<std::shared_ptr<CheckpointFile>> CheckpointBuilder::Finish(
    const CheckpointProgress& on_progress) {
  if (missing_parts_ > 0) {
    return Status::Integrity(path_ + " lacks " + std::to_string(missing_parts_) + " of its " +
                             std::to_string(index_->part_count()) + " parts.");
  }
  CAIRN_RETURN_IF_ERROR(WriteBytes(checkpoint::kFileHeader, 0));
  CAIRN_RETURN_IF_ERROR(WriteBytes(index_->bytes(), index_->offset()));
  CAIRN_RETURN_IF_ERROR(
      WriteBytes(index_->EncodeFooter(), index_->file_bytes() - checkpoint::kFooterBytes));
  return Publish(on_progress);
}

Result<std::shared_ptr<CheckpointFile>> CheckpointBuilder::Publish(
    const CheckpointProgress& on_progress) {
  if (::fsync(file_.get()) != 0) {
    return SystemError("sync", path_, errno);
  }
  const Result<std::shared_ptr<CheckpointFile>> unpublished =
      CheckpointFile::OpenWithIndex(path_, index_);
  CAIRN_RETURN_IF_ERROR(unpublished.status());
  CAIRN_RETURN_IF_ERROR(unpublished.value()->Verify(on_progress));
  const std::string path = CheckpointPath(directory_, index_->slot());
  CAIRN_RETURN_IF_ERROR(MoveDurably(path_, path));
  file_ = FileDescriptor();
  // An earlier run may have crashed between creating the folder and syncing its name.
  CAIRN_RETURN_IF_ERROR(SyncDirectory(directory_));
  return CheckpointFile::OpenWithIndex(path, index_);
}

}  // namespace cairn::storage
