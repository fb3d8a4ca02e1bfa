#pragma once
// Reads a file or a pipe to its end. The streams of the standard library can't tell an error from
// the end of the input, and a caller that takes half of a value for the whole one corrupts data.

#include <cstddef>
#include <string>

#include "common/status.h"

namespace cairn::system {

/// All bytes up to the end, or the first `most`. Other, with the system's message, if a read fails.
[[nodiscard]] Result<std::string> ReadAll(int descriptor, std::size_t most);
/// Like ReadAll, but for all bytes after the first one it waits 20 ms at most.
[[nodiscard]] Result<std::string> ReadSome(int descriptor, std::size_t most);

}  // namespace cairn::system
