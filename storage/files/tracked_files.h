#pragma once
// Detects that a file or folder of the node's data directory has lost its name, because somebody
// else has deleted, moved or replaced it, and holds a descriptor from which it can be restored.
//
// The process tracks one directory, because all its databases share one rocksdb::Env. It makes its
// own changes of names through ChangeName, so every other change is a loss. It holds few descriptors
// for files that a start rebuilds, and ignores those that a start does not need. All functions are
// thread-safe, and find no loss in a process that has not called TrackDirectory.

#include <algorithm>
#include <cstddef>
#include <functional>
#include <map>
#include <string>

#include "base/common/status.h"

namespace cairn::storage {

/// Returns how many descriptors the ports must leave for tracked files, beyond their fixed reserve.
[[nodiscard]] constexpr std::size_t DescriptorsForTracking(std::size_t file_limit) {
  return (std::max<std::size_t>(file_limit, 1024) - 1024) / 128;
}

/// `directory` must be from AbsolutePath. Call it before any other thread uses storage. `on_progress` runs for each restored file.
void TrackDirectory(const std::string& directory, std::function<void()> on_progress = [] {});
/// Tracks the files of the directory that are not tracked yet.
void TrackExistingFiles();
/// Fails if `path` is in the tracked directory, and that has lost its name. The path may then be
/// somebody else's, or on another file system.
Status CheckDirectoryInPlace(const std::string& path);
/// Runs `change`, which removes the name `from` and creates the name `to`, unless
/// CheckDirectoryInPlace fails. Either name may be empty. Both must be from AbsolutePath.
Status ChangeName(const std::string& from, const std::string& to,
                  const std::function<Status()>& change);
/// Returns a path that opens the tracked file even if it has lost its name.
[[nodiscard]] std::string PathOfHeldFile(const std::string& path);

/// Returns whether `path` is tracked and has lost its name.
[[nodiscard]] bool IsLost(const std::string& path);
/// Returns the ledger's current log or the guard if it has lost its name, or else "".
[[nodiscard]] std::string FindLostCommitFile();
/// Returns a lost path, or "". Checks up to `max_files`, and continues where the last call ended.
[[nodiscard]] std::string FindLostFile(std::size_t max_files = ~std::size_t{0});
[[nodiscard]] std::size_t CountLostFiles();

/// Maps the tracked files that a start can't rebuild to paths that open them, or else to "".
using HeldFiles = std::map<std::string, std::string>;
using Restorer = std::function<Status(const std::string& directory, const HeldFiles& files,
                                      const std::function<void()>& on_progress)>;
/// Runs `restore` if a file is lost and the directory is in place. Meanwhile other threads block in
/// ChangeName and AwaitUnfrozen. If `restore` succeeds, they block until the process ends.
Status FreezeIfLost(const Restorer& restore);
void AwaitUnfrozen();

}  // namespace cairn::storage
