#pragma once
// Records the I/O errors of a database ("refusals") at the file system layer. RocksDB keeps at most
// the message of an error, and often changes its meaning: a file without read permission becomes
// "Corruption: can't access", and an unreadable directory becomes "not found". If RocksDB reports
// bad files and no I/O error was recorded, the files are damaged (files.h); otherwise the
// environment is at fault.

#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "rocksdb/env.h"
#include "rocksdb/file_system.h"
#include "rocksdb/version.h"

namespace cairn::storage {

/// Keeps the first I/O error other than a missing file. Thread-safe.
class IoErrors {
 public:
  /// Returns the first error, followed by advice: "While open a file …: Permission denied. Give
  /// this user permission …". Returns nullopt if there were no errors, or only tolerable ones.
  [[nodiscard]] std::optional<std::string> first() const;
  /// Like first(), but falls back to the first tolerable error, which RocksDB usually survives.
  [[nodiscard]] std::optional<std::string> any() const;

  /// These three ignore OK, "not supported" and "not found".
  void Record(const rocksdb::IOStatus& status);
  void RecordWrite(const rocksdb::IOStatus& status);
  void RecordTolerable(const rocksdb::IOStatus& status);
  /// Records a "not found" as an error, unless the directory is readable and lacks the file.
  void RecordMissing(const std::string& path, const rocksdb::IOStatus& status);

  /// Makes RecordWrite end the process on an error, printing `prefix` before it. An empty `prefix`
  /// turns this off. Used while a database opens or closes, when such an error makes RocksDB abort.
  void ExitOnWriteError(const std::string& prefix);

 private:
  void StoreIfFirst(std::optional<std::string>* dest, const rocksdb::IOStatus& status);

  mutable std::mutex mutex_;
  std::optional<std::string> first_;
  std::optional<std::string> tolerable_;
  std::string exit_prefix_;
};

/// Records the errors of all calls to `inner`, except for kernel hints and preallocation. Errors of
/// RocksDB's info log (LOG) and of file deletions count as tolerable.
class MonitoredFileSystem final : public rocksdb::FileSystemWrapper {
 public:
  MonitoredFileSystem(const std::shared_ptr<rocksdb::FileSystem>& inner,
                      std::shared_ptr<IoErrors> io_errors)
      : FileSystemWrapper(inner), io_errors_(std::move(io_errors)) {}
  const char* Name() const override { return "WatchedFiles"; }

  rocksdb::IOStatus NewSequentialFile(const std::string& path, const rocksdb::FileOptions& options,
                                      std::unique_ptr<rocksdb::FSSequentialFile>* result,
                                      rocksdb::IODebugContext* context) override;
  rocksdb::IOStatus NewRandomAccessFile(const std::string& path,
                                        const rocksdb::FileOptions& options,
                                        std::unique_ptr<rocksdb::FSRandomAccessFile>* result,
                                        rocksdb::IODebugContext* context) override;
  rocksdb::IOStatus NewWritableFile(const std::string& path, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSWritableFile>* result,
                                    rocksdb::IODebugContext* context) override;
  rocksdb::IOStatus ReopenWritableFile(const std::string& path, const rocksdb::FileOptions& options,
                                       std::unique_ptr<rocksdb::FSWritableFile>* result,
                                       rocksdb::IODebugContext* context) override;
  /// Returns NotSupported if hard links are unavailable. RocksDB then copies and syncs the file.
  rocksdb::IOStatus LinkFile(const std::string& from, const std::string& to,
                             const rocksdb::IOOptions& options,
                             rocksdb::IODebugContext* context) override;
#if ROCKSDB_MAJOR * 100 + ROCKSDB_MINOR >= 1108
  /// Syncs through ReopenWritableFile. FileSystemWrapper would forward the call unmonitored.
  rocksdb::IOStatus SyncFile(const std::string& path, const rocksdb::FileOptions& file_options,
                             const rocksdb::IOOptions& options, bool use_fsync,
                             rocksdb::IODebugContext* context) override {
    return FileSystem::SyncFile(path, file_options, options, use_fsync, context);
  }
#endif
  rocksdb::IOStatus NewDirectory(const std::string& path, const rocksdb::IOOptions& options,
                                 std::unique_ptr<rocksdb::FSDirectory>* result,
                                 rocksdb::IODebugContext* context) override;
  rocksdb::IOStatus FileExists(const std::string& path, const rocksdb::IOOptions& options,
                               rocksdb::IODebugContext* context) override;
  rocksdb::IOStatus GetChildren(const std::string& path, const rocksdb::IOOptions& options,
                                std::vector<std::string>* names,
                                rocksdb::IODebugContext* context) override;
  rocksdb::IOStatus GetChildrenFileAttributes(const std::string& path,
                                              const rocksdb::IOOptions& options,
                                              std::vector<rocksdb::FileAttributes>* files,
                                              rocksdb::IODebugContext* context) override;
  rocksdb::IOStatus CreateDirIfMissing(const std::string& path, const rocksdb::IOOptions& options,
                                       rocksdb::IODebugContext* context) override;
  rocksdb::IOStatus GetFileSize(const std::string& path, const rocksdb::IOOptions& options,
                                std::uint64_t* bytes, rocksdb::IODebugContext* context) override;
  rocksdb::IOStatus RenameFile(const std::string& from, const std::string& to,
                               const rocksdb::IOOptions& options,
                               rocksdb::IODebugContext* context) override;
  rocksdb::IOStatus DeleteFile(const std::string& path, const rocksdb::IOOptions& options,
                               rocksdb::IODebugContext* context) override;
  rocksdb::IOStatus NewLogger(const std::string& path, const rocksdb::IOOptions& options,
                              std::shared_ptr<rocksdb::Logger>* result,
                              rocksdb::IODebugContext* context) override;
  rocksdb::IOStatus LockFile(const std::string& path, const rocksdb::IOOptions& options,
                             rocksdb::FileLock** lock, rocksdb::IODebugContext* context) override;

 private:
  rocksdb::IOStatus Track(const std::string& path, rocksdb::IOStatus status);
  rocksdb::IOStatus TrackWrite(const std::string& path, rocksdb::IOStatus status);

  std::shared_ptr<IoErrors> io_errors_;
};

/// Returns an Env that records the I/O errors of `env`, or of PacedEnv() if `env` is null.
[[nodiscard]] std::unique_ptr<rocksdb::Env> NewMonitoredEnv(
    rocksdb::Env* env, const std::shared_ptr<IoErrors>& io_errors);

}  // namespace cairn::storage
