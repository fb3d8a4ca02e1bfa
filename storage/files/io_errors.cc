#include "storage/files/io_errors.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <cstdio>

#include "base/common/fatal.h"
#include "storage/files/files.h"
#include "storage/files/pacing.h"

namespace cairn::storage {
namespace {

using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;
using rocksdb::Slice;

constexpr int kMaxErrno = 133;
constexpr int kMaxInterruptions = 100;

/// Returns the errno value whose text ends RocksDB's message, or 0.
int ParseErrno(const std::string& text) {
  for (int error = 1; error <= kMaxErrno; ++error) {
    if (text.ends_with(": " + ErrnoText(error))) {
      // For a sync, EINVAL means that the file system does not support it.
      return error == EINVAL && text.find("While fsync") != std::string::npos ? ENOTSUP : error;
    }
  }
  return 0;
}

/// Returns an error if opening `path` keeps failing with EINTR, which RocksDB would retry forever.
IOStatus CheckOpenNotInterrupted(const std::string& path) {
  for (int i = 0; i < kMaxInterruptions; ++i) {
    const FileDescriptor file(::open(path.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
    if (file.valid() || errno != EINTR) {
      return IOStatus::OK();
    }
  }
  return IOStatus::IOError("While open a file", path + ": " + ErrnoText(EINTR));
}

bool IsHarmless(const IOStatus& status) {
  return status.ok() || status.IsNotSupported() || status.IsNotFound() || status.IsPathNotFound();
}

bool IsInfoLog(const std::string& path) {
  const std::string name = path.substr(path.rfind('/') + 1);
  return name == "LOG" || name.starts_with("LOG.");
}

class MonitoredSequentialFile final : public rocksdb::FSSequentialFileOwnerWrapper {
 public:
  MonitoredSequentialFile(std::unique_ptr<rocksdb::FSSequentialFile> inner,
                          std::shared_ptr<IoErrors> io_errors)
      : FSSequentialFileOwnerWrapper(std::move(inner)), io_errors_(std::move(io_errors)) {}

  IOStatus Read(std::size_t count, const IOOptions& options, Slice* result, char* scratch,
                IODebugContext* context) override {
    return Track(FSSequentialFileOwnerWrapper::Read(count, options, result, scratch, context));
  }
  IOStatus Skip(std::uint64_t count) override {
    return Track(FSSequentialFileOwnerWrapper::Skip(count));
  }
  IOStatus PositionedRead(std::uint64_t offset, std::size_t count, const IOOptions& options,
                          Slice* result, char* scratch, IODebugContext* context) override {
    return Track(FSSequentialFileOwnerWrapper::PositionedRead(offset, count, options, result,
                                                              scratch, context));
  }

 private:
  IOStatus Track(IOStatus status) {
    io_errors_->Record(status);
    return status;
  }
  std::shared_ptr<IoErrors> io_errors_;
};

class MonitoredRandomAccessFile final : public rocksdb::FSRandomAccessFileOwnerWrapper {
 public:
  MonitoredRandomAccessFile(std::unique_ptr<rocksdb::FSRandomAccessFile> inner,
                            std::shared_ptr<IoErrors> io_errors)
      : FSRandomAccessFileOwnerWrapper(std::move(inner)), io_errors_(std::move(io_errors)) {}

  IOStatus Read(std::uint64_t offset, std::size_t count, const IOOptions& options, Slice* result,
                char* scratch, IODebugContext* context) const override {
    IOStatus status =
        FSRandomAccessFileOwnerWrapper::Read(offset, count, options, result, scratch, context);
    io_errors_->Record(status);
    return status;
  }
  IOStatus MultiRead(rocksdb::FSReadRequest* requests, std::size_t count, const IOOptions& options,
                     IODebugContext* context) override {
    IOStatus status = FSRandomAccessFileOwnerWrapper::MultiRead(requests, count, options, context);
    io_errors_->Record(status);
    for (std::size_t i = 0; status.ok() && i < count; ++i) {
      io_errors_->Record(requests[i].status);
    }
    return status;
  }

 private:
  std::shared_ptr<IoErrors> io_errors_;
};

class MonitoredWritableFile final : public rocksdb::FSWritableFileOwnerWrapper {
 public:
  MonitoredWritableFile(std::unique_ptr<rocksdb::FSWritableFile> inner,
                        std::shared_ptr<IoErrors> io_errors)
      : FSWritableFileOwnerWrapper(std::move(inner)), io_errors_(std::move(io_errors)) {}

  IOStatus Append(const Slice& data, const IOOptions& options, IODebugContext* context) override {
    return Track(FSWritableFileOwnerWrapper::Append(data, options, context));
  }
  IOStatus Append(const Slice& data, const IOOptions& options,
                  const rocksdb::DataVerificationInfo& info, IODebugContext* context) override {
    return Track(FSWritableFileOwnerWrapper::Append(data, options, info, context));
  }
  IOStatus PositionedAppend(const Slice& data, std::uint64_t offset, const IOOptions& options,
                            IODebugContext* context) override {
    return Track(FSWritableFileOwnerWrapper::PositionedAppend(data, offset, options, context));
  }
  IOStatus PositionedAppend(const Slice& data, std::uint64_t offset, const IOOptions& options,
                            const rocksdb::DataVerificationInfo& info,
                            IODebugContext* context) override {
    return Track(
        FSWritableFileOwnerWrapper::PositionedAppend(data, offset, options, info, context));
  }
  IOStatus Truncate(std::uint64_t size, const IOOptions& options,
                    IODebugContext* context) override {
    return Track(FSWritableFileOwnerWrapper::Truncate(size, options, context));
  }
  IOStatus Close(const IOOptions& options, IODebugContext* context) override {
    return Track(FSWritableFileOwnerWrapper::Close(options, context));
  }
  IOStatus Flush(const IOOptions& options, IODebugContext* context) override {
    return Track(FSWritableFileOwnerWrapper::Flush(options, context));
  }
  IOStatus Sync(const IOOptions& options, IODebugContext* context) override {
    return Track(FSWritableFileOwnerWrapper::Sync(options, context));
  }
  IOStatus Fsync(const IOOptions& options, IODebugContext* context) override {
    return Track(FSWritableFileOwnerWrapper::Fsync(options, context));
  }
  IOStatus RangeSync(std::uint64_t offset, std::uint64_t bytes, const IOOptions& options,
                     IODebugContext* context) override {
    return Track(FSWritableFileOwnerWrapper::RangeSync(offset, bytes, options, context));
  }

 private:
  IOStatus Track(IOStatus status) {
    io_errors_->RecordWrite(status);
    return status;
  }
  std::shared_ptr<IoErrors> io_errors_;
};

class MonitoredDirectory final : public rocksdb::FSDirectoryWrapper {
 public:
  MonitoredDirectory(std::unique_ptr<rocksdb::FSDirectory> inner,
                     std::shared_ptr<IoErrors> io_errors)
      : FSDirectoryWrapper(std::move(inner)), io_errors_(std::move(io_errors)) {}

  IOStatus Fsync(const IOOptions& options, IODebugContext* context) override {
    return Track(FSDirectoryWrapper::Fsync(options, context));
  }
  IOStatus FsyncWithDirOptions(const IOOptions& options, IODebugContext* context,
                               const rocksdb::DirFsyncOptions& how) override {
    return Track(FSDirectoryWrapper::FsyncWithDirOptions(options, context, how));
  }

 private:
  IOStatus Track(IOStatus status) {
    io_errors_->RecordWrite(status);
    return status;
  }
  std::shared_ptr<IoErrors> io_errors_;
};

/// Drops a line that it can't write, whereas RocksDB's own logger aborts the process.
class InfoLogger final : public rocksdb::Logger {
 public:
  explicit InfoLogger(const std::string& path)
      : file_(::open(path.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600)) {}

  using rocksdb::Logger::Logv;
  void Logv(const char* format, va_list args) override {
    constexpr std::size_t kMaxInfoLineBytes = 1024;
    std::array<char, kMaxInfoLineBytes> line{};
    const int length = std::vsnprintf(line.data(), line.size() - 1, format, args);
    const std::size_t bytes = std::min<std::size_t>(std::max(length, 0), kMaxInfoLineBytes - 2);
    line.at(bytes) = '\n';
    if (file_.valid() && ::write(file_.get(), line.data(), bytes + 1) > 0) {
      bytes_ += bytes + 1;
    }
  }
  std::size_t GetLogFileSize() const override { return bytes_; }

 private:
  FileDescriptor file_;
  std::atomic<std::size_t> bytes_ = 0;
};

}  // namespace

std::optional<std::string> IoErrors::first() const {
  const std::lock_guard<std::mutex> lock(mutex_);
  return first_;
}

std::optional<std::string> IoErrors::any() const {
  const std::lock_guard<std::mutex> lock(mutex_);
  return first_ ? first_ : tolerable_;
}

void IoErrors::StoreIfFirst(std::optional<std::string>* dest, const IOStatus& status) {
  if (IsHarmless(status)) {
    return;
  }
  const std::string text = status.ToString();
  const std::string advice(AdviceFor(status.IsNoSpace() ? ENOSPC : ParseErrno(text)));
  const std::lock_guard<std::mutex> lock(mutex_);
  if (!*dest) {
    *dest = text + ". " + (advice.empty() ? "Check the disk, and start again." : advice);
  }
}

void IoErrors::Record(const IOStatus& status) { StoreIfFirst(&first_, status); }

void IoErrors::RecordTolerable(const IOStatus& status) { StoreIfFirst(&tolerable_, status); }

void IoErrors::RecordWrite(const IOStatus& status) {
  StoreIfFirst(&first_, status);
  if (IsHarmless(status)) {
    return;
  }
  const std::lock_guard<std::mutex> lock(mutex_);
  if (!exit_prefix_.empty()) {
    StopNow(Status::Other(exit_prefix_ + *first_));
  }
}

void IoErrors::ExitOnWriteError(const std::string& prefix) {
  const std::lock_guard<std::mutex> lock(mutex_);
  exit_prefix_ = prefix;
}

void IoErrors::RecordMissing(const std::string& path, const IOStatus& status) {
  const Result<bool> exists = Exists(path);
  if (exists.ok() && !exists.value()) {
    return;
  }
  const std::lock_guard<std::mutex> lock(mutex_);
  if (!first_) {
    first_ = exists.ok() ? status.ToString() + ". It can be seen now: start again."
                         : exists.status().message();
  }
}

IOStatus MonitoredFileSystem::Track(const std::string& path, IOStatus status) {
  if (IsInfoLog(path)) {
    io_errors_->RecordTolerable(status);
  } else if (status.IsNotFound() || status.IsPathNotFound()) {
    io_errors_->RecordMissing(path, status);
  } else {
    io_errors_->Record(status);
  }
  return status;
}

IOStatus MonitoredFileSystem::TrackWrite(const std::string& path, IOStatus status) {
  if (IsInfoLog(path)) {
    io_errors_->RecordTolerable(status);
  } else {
    io_errors_->RecordWrite(status);
  }
  return status;
}

IOStatus MonitoredFileSystem::NewSequentialFile(const std::string& path,
                                                const rocksdb::FileOptions& options,
                                                std::unique_ptr<rocksdb::FSSequentialFile>* result,
                                                IODebugContext* context) {
  IOStatus status = CheckOpenNotInterrupted(path);
  status = Track(
      path, status.ok() ? target()->NewSequentialFile(path, options, result, context) : status);
  if (status.ok()) {
    *result = std::make_unique<MonitoredSequentialFile>(std::move(*result), io_errors_);
  }
  return status;
}

IOStatus MonitoredFileSystem::NewRandomAccessFile(
    const std::string& path, const rocksdb::FileOptions& options,
    std::unique_ptr<rocksdb::FSRandomAccessFile>* result, IODebugContext* context) {
  IOStatus status = Track(path, target()->NewRandomAccessFile(path, options, result, context));
  if (status.ok()) {
    *result = std::make_unique<MonitoredRandomAccessFile>(std::move(*result), io_errors_);
  }
  return status;
}

IOStatus MonitoredFileSystem::NewWritableFile(const std::string& path,
                                              const rocksdb::FileOptions& options,
                                              std::unique_ptr<rocksdb::FSWritableFile>* result,
                                              IODebugContext* context) {
  IOStatus status = CheckOpenNotInterrupted(path);
  status = TrackWrite(
      path, status.ok() ? target()->NewWritableFile(path, options, result, context) : status);
  if (status.ok()) {
    *result = std::make_unique<MonitoredWritableFile>(std::move(*result), io_errors_);
  }
  return status;
}

IOStatus MonitoredFileSystem::ReopenWritableFile(const std::string& path,
                                                 const rocksdb::FileOptions& options,
                                                 std::unique_ptr<rocksdb::FSWritableFile>* result,
                                                 IODebugContext* context) {
  IOStatus status = target()->ReopenWritableFile(path, options, result, context);
  if (path.ends_with(".log")) {
    return status;  // RocksDB only truncates an old log here, and tolerates a failure.
  }
  if (status.ok()) {
    *result = std::make_unique<MonitoredWritableFile>(std::move(*result), io_errors_);
  }
  return TrackWrite(path, status);
}

IOStatus MonitoredFileSystem::LinkFile(const std::string& from, const std::string& to,
                                       const IOOptions& options, IODebugContext* context) {
  const IOStatus status = target()->LinkFile(from, to, options, context);
  const int error = status.ok() ? 0 : ParseErrno(status.ToString());
  return error == EPERM || error == ENOSYS || error == EACCES || error == EMLINK
             ? IOStatus::NotSupported(status.ToString())
             : TrackWrite(from, status);
}

IOStatus MonitoredFileSystem::NewDirectory(const std::string& path, const IOOptions& options,
                                           std::unique_ptr<rocksdb::FSDirectory>* result,
                                           IODebugContext* context) {
  IOStatus status = Track(path, target()->NewDirectory(path, options, result, context));
  if (status.ok()) {
    *result = std::make_unique<MonitoredDirectory>(std::move(*result), io_errors_);
  }
  return status;
}

IOStatus MonitoredFileSystem::FileExists(const std::string& path, const IOOptions& options,
                                         IODebugContext* context) {
  return Track(path, target()->FileExists(path, options, context));
}

IOStatus MonitoredFileSystem::GetChildren(const std::string& path, const IOOptions& options,
                                          std::vector<std::string>* names,
                                          IODebugContext* context) {
  return Track(path, target()->GetChildren(path, options, names, context));
}

IOStatus MonitoredFileSystem::GetChildrenFileAttributes(const std::string& path,
                                                        const IOOptions& options,
                                                        std::vector<rocksdb::FileAttributes>* files,
                                                        IODebugContext* context) {
  return Track(path, target()->GetChildrenFileAttributes(path, options, files, context));
}

IOStatus MonitoredFileSystem::CreateDirIfMissing(const std::string& path, const IOOptions& options,
                                                 IODebugContext* context) {
  return TrackWrite(path, target()->CreateDirIfMissing(path, options, context));
}

IOStatus MonitoredFileSystem::GetFileSize(const std::string& path, const IOOptions& options,
                                          std::uint64_t* bytes, IODebugContext* context) {
  return Track(path, target()->GetFileSize(path, options, bytes, context));
}

IOStatus MonitoredFileSystem::RenameFile(const std::string& from, const std::string& to,
                                         const IOOptions& options, IODebugContext* context) {
  return TrackWrite(from, target()->RenameFile(from, to, options, context));
}

IOStatus MonitoredFileSystem::DeleteFile(const std::string& path, const IOOptions& options,
                                         IODebugContext* context) {
  IOStatus status = target()->DeleteFile(path, options, context);
  io_errors_->RecordTolerable(status);
  return status;
}

IOStatus MonitoredFileSystem::NewLogger(const std::string& path, const IOOptions& /*options*/,
                                        std::shared_ptr<rocksdb::Logger>* result,
                                        IODebugContext* /*context*/) {
  *result = std::make_shared<InfoLogger>(path);
  return IOStatus::OK();
}

IOStatus MonitoredFileSystem::LockFile(const std::string& path, const IOOptions& options,
                                       rocksdb::FileLock** lock, IODebugContext* context) {
  return Track(path, target()->LockFile(path, options, lock, context));
}

std::unique_ptr<rocksdb::Env> NewMonitoredEnv(rocksdb::Env* env,
                                              const std::shared_ptr<IoErrors>& io_errors) {
  const auto inner = (env != nullptr ? env : PacedEnv())->GetFileSystem();
  return rocksdb::NewCompositeEnv(std::make_shared<MonitoredFileSystem>(inner, io_errors));
}

}  // namespace cairn::storage
