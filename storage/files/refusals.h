#pragma once
// Records which calls the system has refused to a database. RocksDB keeps at most the message of an
// error, and often changes its meaning: a file without read permission becomes "Corruption: can't
// access", an unreadable directory becomes "not found". So the calls are watched where RocksDB
// makes them. If the system refused nothing, what RocksDB finds wrong in its files is damage
// (files.h); otherwise the environment is the cause.

#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "rocksdb/env.h"
#include "rocksdb/file_system.h"
#include "rocksdb/version.h"

namespace cairn::storage {

/// Keeps the first call, of any thread, that failed for a reason other than a missing file.
class Refusals {
 public:
  /// The call's error message and what to do: "While open a file …: Permission denied. Give this
  /// user permission …". Empty if all calls succeeded, apart from those that RocksDB can do
  /// without.
  [[nodiscard]] std::optional<std::string> first() const;
  /// Like first(), but falls back to a refusal that RocksDB can usually, but not always, do
  /// without.
  [[nodiscard]] std::optional<std::string> any() const;

  void Note(const rocksdb::IOStatus& status);
  void NoteWrite(const rocksdb::IOStatus& status);
  void NoteTolerable(const rocksdb::IOStatus& status);
  /// A call reported the file as missing. That counts as a refusal unless its directory can be read
  /// and does not contain the file.
  void NoteMissing(const std::string& path, const rocksdb::IOStatus& status);

  /// From now on a refused write ends the process and prints `words` before the refusal; empty
  /// `words` turn this off. Used while a database is opened or closed, because this build of
  /// RocksDB aborts if it continues after such an error.
  void StopAtWrites(const std::string& words);

 private:
  void Keep(std::optional<std::string>* where, const rocksdb::IOStatus& status);

  mutable std::mutex mutex_;
  std::optional<std::string> first_;
  std::optional<std::string> tolerable_;
  std::string stop_words_;
};

/// Watches the calls to `below`, except for advice to the kernel and preallocation. Failures of
/// RocksDB's own text log (LOG) and of deleting old files are tolerable.
class WatchedFiles final : public rocksdb::FileSystemWrapper {
 public:
  WatchedFiles(const std::shared_ptr<rocksdb::FileSystem>& below,
               std::shared_ptr<Refusals> refusals)
      : FileSystemWrapper(below), refusals_(std::move(refusals)) {}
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
  /// Returns NotSupported if the file system has no hard links. RocksDB then copies and syncs the file.
  rocksdb::IOStatus LinkFile(const std::string& from, const std::string& to,
                             const rocksdb::IOOptions& options,
                             rocksdb::IODebugContext* context) override;
#if ROCKSDB_MAJOR * 100 + ROCKSDB_MINOR >= 1108
  /// Syncs through ReopenWritableFile. FileSystemWrapper would forward the call unwatched.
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
  rocksdb::IOStatus Watch(const std::string& path, rocksdb::IOStatus status);
  rocksdb::IOStatus WatchChange(const std::string& path, rocksdb::IOStatus status);

  std::shared_ptr<Refusals> refusals_;
};

/// An environment that watches the files of `env` (null: the real one).
[[nodiscard]] std::unique_ptr<rocksdb::Env> WatchedEnv(rocksdb::Env* env,
                                                       const std::shared_ptr<Refusals>& refusals);

}  // namespace cairn::storage
