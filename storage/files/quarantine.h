#pragma once
// The folder quarantine/ of a data directory. It keeps damaged data, so that a person can examine
// it and perhaps restore it.

#include <string>

#include "base/common/status.h"

namespace cairn::storage {

/// Moves `directory`/`name` to `directory`/quarantine/`name`-1 (or the next free number), durably.
/// Returns the new absolute path. No process may have it open. `as`, unless empty, is its name there.
Result<std::string> MoveToQuarantine(const std::string& directory, const std::string& name,
                                     const std::string& as = {});

/// Writes the bytes to a new file `directory`/quarantine/`name`-1 (or the next free number),
/// durably. Returns its absolute path.
Result<std::string> KeepInQuarantine(const std::string& directory, const std::string& name,
                                     const std::string& bytes);

}  // namespace cairn::storage
