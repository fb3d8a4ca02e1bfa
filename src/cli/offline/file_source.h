#pragma once
// Reads the files that a command names, which may be pipes. "-" is standard input.

#include <cstddef>
#include <string>

#include "base/common/status.h"
#include "formats/backup/format.h"

namespace cairn::offline {

/// Returns true for "-" and for the pipes and devices, which can be read only once.
[[nodiscard]] bool IsPipe(const std::string& path);

/// The file is open from its first read until the source and all its copies are gone.
[[nodiscard]] backup::Source SourceAt(const std::string& path);

/// Returns the next `count` bytes, or fewer if the source ends.
[[nodiscard]] Result<std::string> ReadSource(const backup::Source& source, std::size_t count);

/// Returns the first 4 KiB of the file. For a pipe, the process keeps them, and the next SourceAt(path)
/// begins with them.
[[nodiscard]] Result<std::string> PeekFile(const std::string& path);

}  // namespace cairn::offline
