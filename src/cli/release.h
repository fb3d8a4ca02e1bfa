#pragma once
// Identifies the release and commit of the binary. scripts/cmake/release.cmake generates the
// definition, and only the binary links it, so a new commit recompiles nothing else.

namespace cairn::cli {

/// Returns text such as "release 0.1.0, commit 157f2422a9c1". The commit is "unknown" in a tree
/// without git, and ends in "-modified" if files differ from it.
[[nodiscard]] const char* ReleaseDescription();

}  // namespace cairn::cli
