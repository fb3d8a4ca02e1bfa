#include "storage/files/pacing.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cmath>
#include <csignal>
#include <filesystem>
#include <memory>
#include <thread>
#include <utility>

#include "base/system/clock.h"
#include "rocksdb/env.h"
#include "rocksdb/file_system.h"
#include "storage/files/tracked_files.h"

namespace cairn::storage {
namespace {

constexpr std::size_t kMebibyte = std::size_t{1} << 20;
/// The window of the moving averages. Pacing ends this long after the last commit.
constexpr Micros kCommitRateWindow = kSecond / 4;
/// The ratio of pace to commit rate. A compaction may write several times the committed bytes.
constexpr double kPaceMultiplier = 8;
constexpr double kMinPace = 64;  // MiB per second
/// Below this rate the disk is mostly idle, so the pauses shrink in proportion.
constexpr double kBusyCommitsPerSecond = 200;
constexpr Micros kDeletionSpeedup = 5;

std::atomic<double> bytes_in_window = 0;
std::atomic<double> commits_in_window = 0;
std::atomic<Micros> last_commit_time = 0;

void SleepMicros(Micros time) { std::this_thread::sleep_for(std::chrono::microseconds(time)); }

/// The kernel grants a write lease only if no other descriptor has the file open.
bool IsOnlyDescriptor(const FileDescriptor& file) {
  // An open through /proc would break the lease, and the default signal would kill the process.
  return ::fcntl(file.get(), F_SETSIG, SIGURG) == 0 &&
         ::fcntl(file.get(), F_SETLEASE, F_WRLCK) == 0 &&
         ::fcntl(file.get(), F_SETLEASE, F_UNLCK) == 0;
}

rocksdb::IOStatus ChangeRocksName(const std::string& from, const std::string& to,
                                  const std::function<rocksdb::IOStatus()>& change) {
  rocksdb::IOStatus result;
  const Status status = ChangeName(from, to, [&] {
    result = change();
    return result.ok() ? Status::Ok() : Status::Other(result.ToString());
  });
  return result.ok() && !status.ok() ? rocksdb::IOStatus::IOError(status.message()) : result;
}

class PacedFile final : public rocksdb::FSWritableFileOwnerWrapper {
 public:
  using FSWritableFileOwnerWrapper::Append;
  using FSWritableFileOwnerWrapper::FSWritableFileOwnerWrapper;
  using FSWritableFileOwnerWrapper::PositionedAppend;

  rocksdb::IOStatus Close(const rocksdb::IOOptions& options,
                          rocksdb::IODebugContext* context) override {
    AwaitUnfrozen();  // The manifest must not list a table that was restored before it was complete.
    return target()->Close(options, context);
  }

  rocksdb::IOStatus Append(const rocksdb::Slice& data, const rocksdb::IOOptions& options,
                           rocksdb::IODebugContext* context) override {
    return Pace(data, target()->Append(data, options, context));
  }
  rocksdb::IOStatus PositionedAppend(const rocksdb::Slice& data, std::uint64_t offset,
                                     const rocksdb::IOOptions& options,
                                     rocksdb::IODebugContext* context) override {
    return Pace(data, target()->PositionedAppend(data, offset, options, context));
  }

 private:
  rocksdb::IOStatus Pace(const rocksdb::Slice& data, rocksdb::IOStatus status) {
    pacer_.OnWrite(data.size());
    return status;
  }

  Pacer pacer_;
};

class PacedFiles final : public rocksdb::FileSystemWrapper {
 public:
  PacedFiles() : FileSystemWrapper(rocksdb::FileSystem::Default()) {}
  [[nodiscard]] const char* Name() const override { return "PacedFiles"; }

  rocksdb::IOStatus NewWritableFile(const std::string& path, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSWritableFile>* result,
                                    rocksdb::IODebugContext* context) override {
    rocksdb::IOStatus status = ChangeRocksName(
        "", path, [&] { return target()->NewWritableFile(path, options, result, context); });
    if (status.ok() && (path.ends_with(".sst") || path.ends_with(".blob"))) {
      *result = std::make_unique<PacedFile>(std::move(*result));
    }
    return status;
  }
  rocksdb::IOStatus DeleteFile(const std::string& path, const rocksdb::IOOptions& options,
                               rocksdb::IODebugContext* context) override {
    const GradualDeletion gradual(path);
    return ChangeRocksName(path, "", [&] { return target()->DeleteFile(path, options, context); });
  }
  rocksdb::IOStatus RenameFile(const std::string& from, const std::string& to,
                               const rocksdb::IOOptions& options,
                               rocksdb::IODebugContext* context) override {
    return ChangeRocksName(from, to,
                           [&] { return target()->RenameFile(from, to, options, context); });
  }
  rocksdb::IOStatus LinkFile(const std::string& from, const std::string& to,
                             const rocksdb::IOOptions& options,
                             rocksdb::IODebugContext* context) override {
    return ChangeRocksName("", to, [&] { return target()->LinkFile(from, to, options, context); });
  }
  rocksdb::IOStatus NewRandomAccessFile(const std::string& path,
                                        const rocksdb::FileOptions& options,
                                        std::unique_ptr<rocksdb::FSRandomAccessFile>* result,
                                        rocksdb::IODebugContext* context) override {
    return target()->NewRandomAccessFile(PathOfHeldFile(path), options, result, context);
  }
};

}  // namespace

void RecordCommittedBytes(std::size_t bytes, Micros now) {
  const Micros age = now - std::min(now, last_commit_time.exchange(now));
  const double decay = std::exp(-static_cast<double>(age) / kCommitRateWindow);
  bytes_in_window = bytes_in_window * decay + static_cast<double>(bytes);
  commits_in_window = commits_in_window * decay + 1;
}

Micros TimePerMebibyte(Micros now) {
  if (const Micros last = last_commit_time; last == 0 || now >= last + kCommitRateWindow) {
    return 0;
  }
  const double commit_rate = bytes_in_window / kMebibyte * kSecond / kCommitRateWindow;
  const double share =
      std::min(1.0, commits_in_window * kSecond / kCommitRateWindow / kBusyCommitsPerSecond);
  return static_cast<Micros>(share * kSecond / std::max(kMinPace, kPaceMultiplier * commit_rate));
}

void Pacer::OnWrite(std::size_t bytes) {
  if (bytes_ += bytes; bytes_ < kMebibyte) {
    return;
  }
  const Micros now = system::MonotonicNow();
  const Micros due = pause_end_ + TimePerMebibyte(now) * std::exchange(bytes_, 0) / kMebibyte;
  pause_end_ = std::max(now, due);
  SleepMicros(pause_end_ - now);
}

GradualDeletion::GradualDeletion(std::string path) : path_(std::move(path)) {
  if (TimePerMebibyte(system::MonotonicNow()) != 0) {
    file_ = FileDescriptor(::open(path_.c_str(), O_WRONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
  }
}

// After any error, closing the descriptor frees the rest at once.
GradualDeletion::~GradualDeletion() {
  struct stat info{};
  constexpr auto kStep = static_cast<off_t>(kMebibyte);
  if (!file_.valid() || ::fstat(file_.get(), &info) != 0 || info.st_nlink > 0 ||
      info.st_size <= kStep || !IsOnlyDescriptor(file_)) {
    return;
  }
  // Make the deletion durable first, so that a power loss can't bring back a truncated file.
  if (!SyncDirectory(std::filesystem::path(path_).parent_path()).ok()) {
    return;
  }
  for (off_t size = info.st_size - kStep; size > 0; size -= kStep) {
    const Micros pause = TimePerMebibyte(system::MonotonicNow()) / kDeletionSpeedup;
    if (pause == 0 || ::ftruncate(file_.get(), size) != 0) {
      return;
    }
    SleepMicros(pause);
  }
}

rocksdb::Env* PacedEnv() {
  // Never destroyed, because a database may stay open until exit.
  static auto* const env = rocksdb::NewCompositeEnv(std::make_shared<PacedFiles>()).release();
  return env;
}

}  // namespace cairn::storage
