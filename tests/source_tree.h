#pragma once
// Locates the files that tests read from the source tree.

#include <string>

namespace cairn {

/// Returns the absolute path of `name`, which is relative to the top of the source tree.
[[nodiscard]] std::string SourcePath(const std::string& name);

}  // namespace cairn
