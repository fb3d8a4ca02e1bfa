#pragma once
// A file system for RocksDB that knows what a power loss would leave: the synced bytes of each
// file, and the names of each directory at its last sync. Any part of the rest may survive too. The
// files themselves are on the real disk. A test can ask for the durable image at any moment, also
// before each change, and restore it for the next start of the node.

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <shared_mutex>
#include <string>
#include <vector>

#include "rocksdb/env.h"
#include "rocksdb/file_system.h"

namespace cairn::storage {

class ForgetfulFileSystem final : public rocksdb::FileSystemWrapper {
 public:
  /// Absolute path -> content.
  using Image = std::map<std::string, std::string>;

  /// What happens to unsynced bytes.
  enum class Bytes {
    kLost,
    kTorn,    ///< The first half of them survives.
    kZeroed,  ///< The file keeps its length, with zeros where it has grown.
    kHead,    ///< Like kZeroed, but the first half of them survives.
    kTail,    ///< Like kZeroed, but the second half of them survives.
    kKept,
  };
  /// What happens to unsynced changes of names.
  enum class Names { kLost, kKept };
  /// Bytes written at a position in a file.
  struct Write {
    std::size_t at = 0;
    std::string bytes;
  };
  /// Everything that determines what a power loss at one moment may leave.
  struct Moment {
    struct Content {
      std::string synced;
      std::vector<Write> pending;
    };
    std::map<std::string, Content> names;
    std::map<std::string, Content> durable_names;

    [[nodiscard]] Image After(Bytes bytes, Names names_kept) const;
  };

  /// `durable`: the files that are on the disk already.
  explicit ForgetfulFileSystem(const Image& durable = {});
  const char* Name() const override { return "ForgetfulFileSystem"; }

  /// What a power loss at this moment leaves. The first `torn` unsynced bytes of each file survive
  /// as well.
  [[nodiscard]] Image Durable(std::size_t torn = 0) const;
  /// The same, but all names survive, synced or not.
  [[nodiscard]] Image DurableWithAllNames(std::size_t torn = 0) const;
  /// The number of successful syncs so far of files whose names end with `ending`.
  [[nodiscard]] int Syncs(const std::string& ending) const;
  /// The number of unsynced bytes in files whose names end with `ending`.
  [[nodiscard]] std::size_t UnsyncedBytes(const std::string& ending) const;
  [[nodiscard]] Moment Now() const;
  /// Called before each sync of a file or a directory takes effect. This function and the next two wait
  /// until no observer runs, so an observer must not call them.
  void BeforeSync(std::function<void()> observer);
  /// Called with the name of each operation before it changes what is on the disk or what is
  /// durable. May be called on any thread of RocksDB.
  void BeforeEach(std::function<void(const std::string& operation)> observer);
  /// Called with the path before each file is created, linked, renamed or deleted. May be called on
  /// any thread of RocksDB.
  void BeforeChange(std::function<void(const std::string& path)> observer);
  /// From now on, every sync or every write of files whose names end with `ending` fails.
  void FailSyncs(const std::string& ending);
  void FailWrites(const std::string& ending);

  rocksdb::IOStatus NewWritableFile(const std::string& path, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSWritableFile>* result,
                                    rocksdb::IODebugContext* context) override;
  rocksdb::IOStatus ReopenWritableFile(const std::string& path, const rocksdb::FileOptions& options,
                                       std::unique_ptr<rocksdb::FSWritableFile>* result,
                                       rocksdb::IODebugContext* context) override;
  rocksdb::IOStatus LinkFile(const std::string& from, const std::string& to,
                             const rocksdb::IOOptions& options,
                             rocksdb::IODebugContext* context) override;
  rocksdb::IOStatus NewDirectory(const std::string& path, const rocksdb::IOOptions& options,
                                 std::unique_ptr<rocksdb::FSDirectory>* result,
                                 rocksdb::IODebugContext* context) override;
  rocksdb::IOStatus DeleteFile(const std::string& path, const rocksdb::IOOptions& options,
                               rocksdb::IODebugContext* context) override;
  rocksdb::IOStatus RenameFile(const std::string& from, const std::string& to,
                               const rocksdb::IOOptions& options,
                               rocksdb::IODebugContext* context) override;

 private:
  struct File {
    std::string name;  // At its creation.
    std::string synced;
    std::vector<Write> pending;
    std::size_t appended = 0;                // The position of the next append.
    std::size_t length = std::string::npos;  // After a truncation, from the next sync on.
  };
  using FilePtr = std::shared_ptr<File>;
  class WritableFile;
  class Directory;

  rocksdb::IOStatus Put(const FilePtr& file, std::size_t at, const rocksdb::Slice& data);
  rocksdb::IOStatus BeginSync(const std::string& name);
  void EndSync(const FilePtr& file);
  void Before(const std::string& operation, const std::string& path) const;
  void SyncNames(const std::string& directory);
  void BeginChange(const std::string& operation, const std::string& path);
  static Image Content(const std::map<std::string, FilePtr>& names, std::size_t torn);

  mutable std::mutex mutex_;
  std::map<std::string, FilePtr> names_;
  std::map<std::string, FilePtr> durable_names_;
  std::map<std::string, int> syncs_;
  std::string fail_syncs_ = "(none)";
  std::string fail_writes_ = "(none)";
  mutable std::shared_mutex observers_mutex_;  // Shared while an observer runs.
  std::function<void()> before_sync_;
  std::function<void(const std::string&)> before_each_;
  std::function<void(const std::string&)> before_change_;
};

/// Empties the directory and writes those files of the image that belong there.
void Restore(const ForgetfulFileSystem::Image& image, const std::string& directory);

}  // namespace cairn::storage
