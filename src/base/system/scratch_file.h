#pragma once
// Bytes that are written once and read again, and may be too many for memory. They go to a file without a
// name, so the space comes back however the process ends. A few MiB need no file at all.

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "base/common/status.h"
#include "base/system/file.h"

namespace cairn::system {

/// Its functions wait for the disk, and so does its destructor. After an error it is of no use.
class ScratchFile {
 public:
  /// `spared`: bytes that stay free on the disk of `folder`.
  ScratchFile(std::string folder, std::uint64_t spared)
      : folder_(std::move(folder)), spared_(spared) {}

  /// Full if the disk lacks room. Other if the file can't be made or written.
  [[nodiscard]] Status Append(std::string_view bytes);
  /// Fills the buffer. Requires: these bytes were appended.
  [[nodiscard]] Status Read(std::uint64_t offset, std::span<char> buffer) const;
  [[nodiscard]] std::uint64_t bytes() const { return written_ + pending_.size(); }

 private:
  Status Open();
  Status Flush();
  [[nodiscard]] Status Failure(const char* what, int error) const;

  const std::string folder_;
  const std::uint64_t spared_;
  FileDescriptor file_;
  std::uint64_t written_ = 0;
  std::string pending_;  // the bytes behind those in the file
};

/// $TMPDIR, or else /var/tmp, which is on a disk.
[[nodiscard]] std::string ScratchFolder();

/// Fills the buffer from the offset on. Returns 0 or an errno; ENODATA if the file ends too early.
[[nodiscard]] int ReadAt(int fd, std::uint64_t offset, std::span<char> buffer);

}  // namespace cairn::system
