#pragma once
// Whether a file that the user did not name can be trusted.

#include <string>

namespace cairn::system {

/// Whether everybody may write the folder of `path`, as with /tmp, and `path` belongs neither to this
/// user nor to root. The owner of a symbolic link counts, not that of its target. Requires: `path`
/// has a folder.
[[nodiscard]] bool IsOfAStranger(const std::string& path);

}  // namespace cairn::system
