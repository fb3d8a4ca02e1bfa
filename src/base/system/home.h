#pragma once
// Resolves paths in the user's home directory. Shells do not expand the tilde in `--data=~/x`, and
// nothing expands it in a configuration file.

#include <string>

#include "base/common/status.h"

namespace cairn::system {

/// Replaces a leading `~/` with $HOME. If only the literal path exists below `base`, returns that
/// path, because it may hold a node's data. Returns kUsage if both paths exist, if $HOME is not
/// set, or for `~user`.
[[nodiscard]] Result<std::string> ExpandHome(const std::string& path,
                                             const std::string& base = ".");

/// Returns $XDG_STATE_HOME/cairn/NAME, else $HOME/.local/state/cairn/NAME, else an empty string.
[[nodiscard]] std::string StateDirectory(const std::string& name);

}  // namespace cairn::system
