#pragma once
// Checks file ownership for trust, and preserves it when root writes to a user's home directory.

#include <string>
#include <system_error>

namespace cairn::system {

/// Returns true if `path` is in a world-writable folder, such as /tmp, and belongs to neither this
/// user nor root. Does not follow a symbolic link. Requires: `path` has a folder component.
[[nodiscard]] bool IsUntrustedPath(const std::string& path);

/// If running as root, makes the owner of the parent folder own `path`. `sudo -E` keeps the user's
/// $HOME, and that user must be able to read and replace what root creates there.
void ChownToFolderOwner(const std::string& path);
/// Creates a directory and its missing parents, and calls ChownToFolderOwner on each new one.
std::error_code CreateDirectoriesForOwner(const std::string& path);
/// Returns advice to append to an error message if root owns the folder of `path` and this user
/// can't write to it. Otherwise returns an empty string.
[[nodiscard]] std::string AdviceIfRootOwns(const std::string& path);

}  // namespace cairn::system
