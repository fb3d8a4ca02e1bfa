#pragma once
// Reads and replaces the cluster file and the files beside it, for the commands that edit them.

#include <sys/types.h>

#include <optional>
#include <string>

#include "base/common/status.h"

namespace cairn::config {

/// The first MiB of the file.
[[nodiscard]] Result<std::string> ReadText(const std::string& path);
/// Creates the file, with this mode whatever the umask is. Other if it exists.
[[nodiscard]] Status CreateText(const std::string& path, const std::string& text, mode_t mode);
/// Returns a random name for a temporary file beside `path`. A fixed name could be that of a user's file.
[[nodiscard]] std::string DraftName(const std::string& path);
/// Creates or replaces the file atomically and durably. Without `mode`, only the owner has access.
[[nodiscard]] Status SaveText(const std::string& path, const std::string& text,
                              std::optional<mode_t> mode = {});
/// Replaces the file in one step. Its mode and owner stay, and a symbolic link stays a link.
[[nodiscard]] Status ReplaceText(const std::string& path, const std::string& text);
/// The same for a cluster file, whose kind of line ends stays, too. The old file is kept under the name
/// `old`, unless that is empty. Nothing has changed if the text is no cluster file.
[[nodiscard]] Status ReplaceClusterFile(const std::string& path, const std::string& text,
                                        const std::string& old);

}  // namespace cairn::config
