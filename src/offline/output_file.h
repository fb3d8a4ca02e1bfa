#pragma once
// Creates the files that users name as a command's output. It replaces only an empty file or an
// earlier output of the same kind, so that a mistyped name destroys nothing. scripts/tidy.py checks
// that no command writes such a file by itself.

#include <sys/types.h>

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/common/status.h"
#include "storage/files/atomic_file_writer.h"

namespace cairn::offline {

struct OutputKind {
  std::string_view name;  ///< For messages, such as "a backup".
  /// The first bytes of the files that may be replaced. If unset, only an empty file may be.
  std::optional<std::string_view> magic = {};
  /// If unset, a replaced file keeps its mode, and the umask determines that of a new file.
  std::optional<mode_t> mode = 0600;
  bool allows_stream = false;  ///< A pipe, a character device or /dev/stdout may take the output.
  /// If set, the temporary file is PATH.new, unless that exists and this function returns false for
  /// it. The next run then removes what a killed run has left. Otherwise the name is random.
  bool (*is_leftover)(const std::string& path) = nullptr;
};

class OutputFile {
 public:
  /// Follows symbolic links, and creates a temporary file beside their target. Returns kUsage if
  /// `kind` may not replace the file, and kOther if a system call fails.
  static Result<OutputFile> Create(const std::string& path, const OutputKind& kind);

  [[nodiscard]] const std::string& path() const { return path_; }
  [[nodiscard]] bool is_stream() const { return writer_ == nullptr; }
  /// Requires: the output is not a stream.
  Status Append(std::string_view bytes) { return writer_->Append(bytes); }
  /// Appends `bytes`, and puts the file in place atomically and durably. Returns kUsage if another
  /// process has created or changed the file since Create.
  Status Publish(std::string_view bytes = {});

 private:
  std::string path_;
  std::string version_;  // Identifies the file that Create has inspected.
  std::unique_ptr<storage::AtomicFileWriter> writer_;
};

/// Lets a command fail before it does its work: returns kUsage if WriteOutput would fail now.
[[nodiscard]] Status CheckOutput(const std::string& path, const OutputKind& kind);
[[nodiscard]] Status WriteOutput(const std::string& path, const OutputKind& kind,
                                 std::string_view bytes);

}  // namespace cairn::offline
