#pragma once
// Append-only temporary storage for data that may not fit in memory. The file is unlinked, so its
// space is freed however the process ends. The first few MiB are buffered and need no file.

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "base/common/status.h"
#include "base/system/file.h"

namespace cairn::system {

/// All methods and the destructor may block on the disk. The object is unusable after an error.
class ScratchFile {
 public:
  /// Always leaves `reserve_bytes` free on the disk that holds `folder`.
  ScratchFile(std::string folder, std::uint64_t reserve_bytes)
      : folder_(std::move(folder)), reserve_bytes_(reserve_bytes) {}

  /// Returns kFull if the disk lacks space, or kOther if the file can't be created or written.
  [[nodiscard]] Status Append(std::string_view bytes);
  /// Fills the buffer. Requires: the whole range has been appended.
  [[nodiscard]] Status Read(std::uint64_t offset, std::span<char> buffer) const;
  [[nodiscard]] std::uint64_t bytes() const { return written_ + pending_.size(); }

 private:
  Status Open();
  Status Flush();
  [[nodiscard]] Status IoError(const char* what, int error) const;

  const std::string folder_;
  const std::uint64_t reserve_bytes_;
  FileDescriptor file_;
  std::uint64_t written_ = 0;
  std::string pending_;  // Appended, but not yet written to the file.
};

/// Returns $TMPDIR, or else /var/tmp, which is backed by a disk.
[[nodiscard]] std::string ScratchFolder();

/// Fills the buffer from `offset`. Returns 0 or an errno, which is ENODATA at the end of the file.
[[nodiscard]] int ReadAt(int fd, std::uint64_t offset, std::span<char> buffer);

}  // namespace cairn::system
