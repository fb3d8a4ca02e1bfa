#pragma once
// Who owns a file: whether it can be trusted, and what root must do in the home folder of another user.

#include <string>
#include <system_error>

namespace cairn::system {

/// Whether everybody may write the folder of `path`, as with /tmp, and `path` belongs neither to this
/// user nor to root. The owner of a symbolic link counts, not that of its target. Requires: `path`
/// has a folder.
[[nodiscard]] bool IsOfAStranger(const std::string& path);

/// If this process is root, gives `path` to the owner of its folder. `sudo -E` keeps the user's $HOME, and
/// that user must be able to read and replace what root creates there.
void GiveToFolderOwner(const std::string& path);
/// Creates a directory and its missing parents, and calls GiveToFolderOwner for each new directory.
std::error_code CreateDirectoriesForOwner(const std::string& path);
/// Returns a clause with the next step if root owns the folder of `path` and this user can't write it.
/// Otherwise returns an empty string.
[[nodiscard]] std::string AdviceIfRootOwns(const std::string& path);

}  // namespace cairn::system
