#pragma once
// Paths in the home folder. A shell leaves a tilde alone in `--data=~/x`, and nobody expands it in a
// file of settings.

#include <string>

#include "base/common/status.h"

namespace cairn::system {

/// Replaces a leading `~` or `~user` by that home folder. If only the path as it is written exists, below
/// `base`, that is meant: it may hold a node's data. Usage if both exist, or if the home is unknown.
[[nodiscard]] Result<std::string> ExpandHome(const std::string& path,
                                             const std::string& base = ".");

/// $XDG_STATE_HOME/cairn/NAME, else ~/.local/state/cairn/NAME; empty if the environment has neither.
[[nodiscard]] std::string StateDirectory(const std::string& name);

}  // namespace cairn::system
