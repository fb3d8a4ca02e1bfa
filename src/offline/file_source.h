#pragma once
// Reads files that are named on the command line and may be pipes. "-" is standard input.

#include <cstddef>
#include <string>

#include "base/common/status.h"
#include "formats/backup/format.h"

namespace cairn::offline {

/// Returns true for "-", pipes and devices, which can be read only once.
[[nodiscard]] bool IsPipe(const std::string& path);

/// Returns a source that opens the file on the first read, and closes it with its last copy.
[[nodiscard]] backup::Source MakeFileSource(const std::string& path);

/// Returns the next `count` bytes, or fewer if the source ends.
[[nodiscard]] Result<std::string> ReadSource(const backup::Source& source, std::size_t count);

/// Returns the first 4 KiB of the file. Bytes from a pipe are buffered, and the next
/// MakeFileSource(path) returns them again.
[[nodiscard]] Result<std::string> PeekFile(const std::string& path);

}  // namespace cairn::offline
