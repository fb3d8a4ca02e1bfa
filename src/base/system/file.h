#pragma once
// Reads and writes whole files. Standard library streams can't distinguish an error from the end of
// the input, and can't make a file durable.

#include <sys/types.h>

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/common/status.h"

namespace cairn::system {

/// Owns a file descriptor and closes it. Closing does not make written data durable: a caller that
/// needs durability must sync first.
class FileDescriptor {
 public:
  FileDescriptor() = default;
  explicit FileDescriptor(int fd) : fd_(fd) {}
  FileDescriptor(FileDescriptor&& other) noexcept : fd_(std::exchange(other.fd_, -1)) {}
  FileDescriptor& operator=(FileDescriptor&& other) noexcept;
  ~FileDescriptor();

  [[nodiscard]] int get() const { return fd_; }
  [[nodiscard]] bool valid() const { return fd_ >= 0; }

 private:
  int fd_ = -1;
};

/// Reads to the end of the input, up to `max_bytes`. Returns kOther if a read fails.
[[nodiscard]] Result<std::string> ReadAll(int descriptor, std::size_t max_bytes);
/// Like ReadAll, but once it has some bytes it waits for more only until 20 ms after the call.
[[nodiscard]] Result<std::string> ReadSome(int descriptor, std::size_t max_bytes);

/// A failed system call. Each caller builds its own message from it.
struct FileError {
  enum class Step { kNone, kCreate, kWrite, kRename, kSyncDirectory };

  Step step = Step::kNone;  ///< The step that failed. After kCreate, no file was created.
  int error_number = 0;     ///< The errno, or 0 if nothing failed.
  std::string action = {};  ///< Fits "could not <action> <path>".
  std::string path = {};
  std::string_view advice = {};
};

/// Writes all of the bytes at the offset, and does not sync. Returns 0 or an errno.
[[nodiscard]] int WriteAt(int descriptor, std::string_view bytes, std::size_t offset);
/// Makes a directory's entries durable. Succeeds if the file system does not support this, as with
/// some network shares.
[[nodiscard]] FileError SyncDirectory(const std::string& path);
/// Makes the directory entry of a new or renamed file or folder durable. Ignores errors.
void SyncParentDirectory(const std::string& path);
/// Creates, writes and syncs a new file. `mode` overrides the umask; the default is owner-only.
[[nodiscard]] FileError CreateFile(const std::string& path, std::string_view content,
                                   std::optional<mode_t> mode);
/// Replaces `path` atomically and durably: creates `temporary`, renames it unless `approve` returns
/// false, and syncs the directory. If only that sync fails, the file has been replaced. Never
/// deletes `temporary`.
[[nodiscard]] FileError ReplaceFile(const std::string& path, const std::string& temporary,
                                    std::string_view content, std::optional<mode_t> mode = {},
                                    const std::function<bool()>& approve = {});

}  // namespace cairn::system
