#pragma once
// Paths in the home folder. A shell leaves a tilde alone in `--data=~/x`, and nobody expands it in a
// file of settings.

#include <string>

#include "base/common/status.h"

namespace cairn::system {

/// Replaces a leading `~/` by $HOME. If only the literal path exists below `base`, returns that path,
/// because it may hold a node's data. Returns kUsage if both exist, if $HOME is not set, or for `~user`.
[[nodiscard]] Result<std::string> ExpandHome(const std::string& path,
                                             const std::string& base = ".");

/// $XDG_STATE_HOME/cairn/NAME, else ~/.local/state/cairn/NAME; empty if the environment has neither.
[[nodiscard]] std::string StateDirectory(const std::string& name);

}  // namespace cairn::system
