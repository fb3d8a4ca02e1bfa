#pragma once
// Simulates a power cut. kill -9 alone loses nothing, because the kernel keeps what was written. So
// a process records in a journal what each of its syncs has made durable, and after its death
// another process takes the directory back to that state.
//
// The journal is a folder on the same file system. It has these files for each synced object, whose
// ID is its inode and time of birth:
//
//   ID       of a file: u64 size | u64 size without the zeros at its end | the content, if it is small
//            of a directory: for each entry, its ID, a slash, its name and a NUL
//   ID.link  a hard link to a file, from which a deletion or a rename can be undone
//
// A sync of any directory makes all earlier deletions durable, as on a journaling file system.
// Changes in place are undone only in small files, and in the zeros at the end of large ones: that
// covers the guard and RocksDB. Symbolic links are left alone.

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <mutex>
#include <shared_mutex>
#include <string>

#include "base/common/status.h"

namespace cairn::node {

class SyncJournal {
 public:
  using Path = std::filesystem::path;
  using SyncFunction = int (*)(int file);
  /// Maps each path below the directory to the bytes that it has lost; 0 if it lost only its name.
  using Losses = std::map<std::string, std::uint64_t>;
  /// Chooses how many of a file's unsynced bytes happened to reach the disk.
  using Survivors = std::function<std::uint64_t(std::uint64_t unsynced)>;
  using NameFilter = std::function<bool(const std::string& name)>;

  /// The journal covers `directory`, which need not exist yet. It records nothing unless `folder`
  /// exists. If recording fails, it deletes `folder`, so that no incomplete journal is ever used.
  SyncJournal(const Path& directory, Path folder);

  /// Calls `sync`, and records its effect. Thread-safe.
  int Sync(int file, SyncFunction sync);
  /// Records everything in the directory as durable. Thread-safe.
  void RecordAll();
  /// Returns whether a sync of the directory itself is recorded.
  [[nodiscard]] bool KnowsDirectory() const;
  /// Discards what was not synced, and then records the result as durable. If `covers` is set, it
  /// chooses the entries of the directory that this affects. Requires: no process writes there.
  Result<Losses> DiscardUnsynced(const Survivors& survivors, const NameFilter& covers = nullptr);
  /// Like DiscardUnsynced, but leaves the directory alone, and creates the result at `image`.
  Status CopySynced(const Path& image) const;

 private:
  /// Maps the paths below the directory to their IDs.
  using Tree = std::map<Path, std::string>;

  // These functions throw std::filesystem::filesystem_error, and the public ones catch it.
  void RecordTree(const Path& path);
  /// Records the state that `path` has before `sync`, if that returns true.
  void Record(const Path& path, const std::function<bool()>& sync);
  [[nodiscard]] std::string ListAndLink(const Path& directory) const;
  void ForgetDeletedFiles() const;
  void Abandon() const;
  [[nodiscard]] Path LinkOf(const std::string& id) const;

  [[nodiscard]] Tree ReadTree() const;
  void RemoveNewNames(const Tree& synced, const NameFilter& covers, Losses* losses) const;
  void Restore(const Tree& synced, const Path& target, const Survivors& survivors,
               Losses* losses) const;

  const Path directory_;
  const Path folder_;
  // An older record must not replace a newer one.
  std::shared_mutex records_mutex_;
  std::mutex listings_mutex_;
};

}  // namespace cairn::node
