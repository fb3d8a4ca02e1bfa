#include "storage/checkpoints/checkpoint_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <mutex>
#include <set>
#include <utility>

#include "base/common/return_if_error.h"
#include "storage/checkpoints/checkpoint_folder.h"
#include "storage/files/files.h"

namespace cairn::storage {

struct CheckpointFile::Shared {
  static Result<std::shared_ptr<Shared>> Open(const std::string& path) {
    auto shared = std::make_shared<Shared>();
    shared->path = path;
    shared->file = FileDescriptor(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    if (shared->file.valid()) {
      return shared;
    }
    const int error = errno;
    const Result<bool> exists = error == ENOENT ? Exists(path) : Result<bool>(true);
    CAIRN_RETURN_IF_ERROR(exists.status());
    return exists.value() ? SystemError("open", path, error)
                          : Status::NotFound("there is no " + path + ".");
  }

  [[nodiscard]] Result<std::string> Read(std::uint64_t offset, std::size_t length) const {
    std::string bytes(length, '\0');
    std::size_t done = 0;
    while (done < length) {
      const ssize_t got = ::pread(file.get(), bytes.data() + done, length - done,
                                  static_cast<off_t>(offset + done));
      if (got == 0) {
        break;
      }
      if (got < 0 && errno != EINTR) {
        return SystemError("read", path, errno);
      }
      done += got < 0 ? 0 : static_cast<std::size_t>(got);
    }
    bytes.resize(done);
    return bytes;
  }

  [[nodiscard]] Result<checkpoint::IndexPtr> ReadIndex() const {
    struct stat info{};
    if (::fstat(file.get(), &info) != 0) {
      return SystemError("look at", path, errno);
    }
    return checkpoint::ReadIndex(
        static_cast<std::uint64_t>(info.st_size),
        [this](std::uint64_t offset, std::size_t length) { return Read(offset, length); });
  }

  /// Opens the path for writing. Fails if another file has replaced this one under that name.
  [[nodiscard]] Result<FileDescriptor> OpenForRepair() const {
    FileDescriptor writable(::open(path.c_str(), O_WRONLY | O_CLOEXEC));
    struct stat opened{};
    struct stat current{};
    if (!writable.valid() || ::fstat(file.get(), &opened) != 0 ||
        ::fstat(writable.get(), &current) != 0) {
      return SystemError("repair", path, errno);
    }
    if (opened.st_dev != current.st_dev || opened.st_ino != current.st_ino) {
      return Status::Other("could not repair " + path + ": another file has taken its name.");
    }
    return writable;
  }

  /// Adds the path to a kIntegrity message. Other errors already contain it.
  [[nodiscard]] Status WithPath(const Status& status) const {
    return status.code() == Code::kIntegrity ? Status::Integrity(path + ": " + status.message())
                                             : status;
  }

  void SetDamaged(std::size_t part, bool is_damaged) {
    const std::lock_guard lock(mutex);
    if (is_damaged) {
      damaged_parts.insert(part);
    } else {
      damaged_parts.erase(part);
    }
  }

  std::string path;
  FileDescriptor file;
  std::mutex mutex;  // Guards `damaged_parts`.
  std::set<std::size_t> damaged_parts;
};

CheckpointFile::CheckpointFile(const std::shared_ptr<Shared>& shared, checkpoint::IndexPtr index)
    : shared_(shared),
      reader_(
          std::move(index),
          [shared](std::uint64_t offset, std::size_t length) {
            return shared->Read(offset, length);
          },
          [shared](std::size_t part) { shared->SetDamaged(part, true); }) {}

Result<std::shared_ptr<CheckpointFile>> CheckpointFile::Open(const std::string& directory,
                                                             Slot slot, const Hash& digest) {
  const Result<std::shared_ptr<Shared>> shared = Shared::Open(CheckpointPath(directory, slot));
  CAIRN_RETURN_IF_ERROR(shared.status());
  const Result<checkpoint::IndexPtr> index = shared.value()->ReadIndex();
  const Status status = index.ok() ? index.value()->CheckSlotAndDigest(
                                         slot, digest.IsZero() ? index.value()->digest() : digest)
                                   : index.status();
  if (!status.ok()) {
    return shared.value()->WithPath(status);
  }
  return std::shared_ptr<CheckpointFile>(new CheckpointFile(shared.value(), index.value()));
}

Result<std::shared_ptr<CheckpointFile>> CheckpointFile::OpenWithIndex(
    const std::string& path, const checkpoint::IndexPtr& index) {
  const Result<std::shared_ptr<Shared>> shared = Shared::Open(path);
  CAIRN_RETURN_IF_ERROR(shared.status());
  return std::shared_ptr<CheckpointFile>(new CheckpointFile(shared.value(), index));
}

Result<std::shared_ptr<CheckpointFile>> CheckpointFile::RestoreIndex(
    const std::string& directory, const checkpoint::IndexPtr& index) {
  const std::string folder = CheckpointFolder(directory);
  const std::string path = CheckpointPath(directory, index->slot());
  CAIRN_RETURN_IF_ERROR(MakeDirectories(folder));
  const FileDescriptor created(::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
  if (!created.valid()) {
    return SystemError("make", path, errno);
  }
  Result<std::shared_ptr<CheckpointFile>> file = OpenWithIndex(path, index);
  Status status = file.ok() ? file.value()->RewriteIndex() : file.status();
  status = status.ok() ? SyncDirectory(folder) : status;
  return status.ok() ? std::move(file) : status;
}

const std::string& CheckpointFile::path() const { return shared_->path; }

std::vector<std::size_t> CheckpointFile::damaged_parts() const {
  const std::lock_guard lock(shared_->mutex);
  return {shared_->damaged_parts.begin(), shared_->damaged_parts.end()};
}

Status CheckpointFile::Verify(const CheckpointProgress& on_progress) const {
  // Drop the cached pages, which would hide damage on the disk.
  (void)::posix_fadvise(shared_->file.get(), 0, 0, POSIX_FADV_DONTNEED);
  Status first_error;
  for (std::size_t part = 0; part < index()->part_count(); ++part) {
    Status status = reader_.ReadPart(part).status();
    if (status.ok()) {
      shared_->SetDamaged(part, false);
    } else if (status.code() != Code::kIntegrity) {
      return status;
    } else if (first_error.ok()) {
      first_error = status;
    }
    if (on_progress && !on_progress(index()->PartLength(part))) {
      return Status::Unavailable("the check of " + path() + " was stopped.");
    }
  }
  if (!first_error.ok()) {
    return shared_->WithPath(first_error);
  }
  const Result<checkpoint::IndexPtr> stored = shared_->ReadIndex();
  if (stored.ok() && stored.value()->bytes() != index()->bytes()) {
    return shared_->WithPath(Status::Integrity("the index of a checkpoint has changed"));
  }
  return shared_->WithPath(stored.status());
}

Status CheckpointFile::ReplacePart(std::size_t part, std::string_view bytes) {
  CAIRN_RETURN_IF_ERROR(index()->CheckPart(part, bytes));
  const Result<FileDescriptor> file = shared_->OpenForRepair();
  CAIRN_RETURN_IF_ERROR(file.status());
  CAIRN_RETURN_IF_ERROR(WriteAt(file.value(), path(), bytes, index()->PartOffset(part)));
  if (::fsync(file->get()) != 0) {
    return SystemError("sync", path(), errno);
  }
  shared_->SetDamaged(part, false);
  return Status::Ok();
}

Status CheckpointFile::RewriteIndex() {
  const Result<FileDescriptor> file = shared_->OpenForRepair();
  CAIRN_RETURN_IF_ERROR(file.status());
  const checkpoint::Index& cached = *index();
  CAIRN_RETURN_IF_ERROR(WriteAt(file.value(), path(), checkpoint::kFileHeader, 0));
  CAIRN_RETURN_IF_ERROR(WriteAt(file.value(), path(), cached.bytes(), cached.offset()));
  CAIRN_RETURN_IF_ERROR(WriteAt(file.value(), path(), cached.EncodeFooter(),
                                cached.file_bytes() - checkpoint::kFooterBytes));
  if (::ftruncate(file->get(), static_cast<off_t>(cached.file_bytes())) != 0) {
    return SystemError("cut", path(), errno);
  }
  return ::fsync(file->get()) == 0 ? Status::Ok() : SystemError("sync", path(), errno);
}

}  // namespace cairn::storage
