#pragma once
// Reads and replaces the cluster file and the files beside it, for the commands that edit them.

#include <sys/types.h>

#include <optional>
#include <string>

#include "base/common/status.h"

namespace cairn::config {

/// Returns up to the first MiB of the file, or kUsage if it can't be read.
[[nodiscard]] Result<std::string> ReadTextFile(const std::string& path);
/// Creates the file with `mode`, regardless of the umask. Returns kOther if the file exists.
[[nodiscard]] Status CreateTextFile(const std::string& path, const std::string& text, mode_t mode);
/// Returns a random temporary path beside `path`. A fixed name could collide with a user's file.
[[nodiscard]] std::string TempPathFor(const std::string& path);
/// Creates or replaces the file atomically and durably. The default mode is owner-only.
[[nodiscard]] Status SaveTextFile(const std::string& path, const std::string& text,
                                  std::optional<mode_t> mode = {});
/// Replaces an existing file atomically. Preserves its mode and owner, and any symbolic link to it.
[[nodiscard]] Status ReplaceTextFile(const std::string& path, const std::string& text);
/// Like ReplaceTextFile, but also preserves the line endings, and keeps the old file at
/// `backup_path` unless that is empty. Changes nothing if the text is not a valid cluster file.
[[nodiscard]] Status ReplaceClusterFile(const std::string& path, const std::string& text,
                                        const std::string& backup_path);

}  // namespace cairn::config
