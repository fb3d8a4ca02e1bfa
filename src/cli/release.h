#pragma once
// Which release and commit this program is. The build writes the definition (scripts/cmake/release.cmake)
// and links it into the program alone, so a new commit compiles nothing else.

namespace cairn::cli {

/// "release 0.1.0, commit 157f2422a9c1". The commit is "unknown" in a tree without git, and ends in
/// "-modified" if files differ from it.
[[nodiscard]] const char* ReleaseWords();

}  // namespace cairn::cli
