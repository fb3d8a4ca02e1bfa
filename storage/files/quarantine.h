#pragma once
// The folder quarantine/ of a data directory keeps damaged data, so that an operator can examine
// and perhaps restore it.

#include <string>

#include "base/common/status.h"

namespace cairn::storage {

/// Durably moves `directory`/`name` to `directory`/quarantine/`name`-N, with the lowest free N from
/// 1, and returns the new absolute path. A non-empty `new_name` replaces `name` in the new path. No
/// process may have the data open.
Result<std::string> MoveToQuarantine(const std::string& directory, const std::string& name,
                                     const std::string& new_name = {});

/// Durably writes a new file `directory`/quarantine/`name`-N, and returns its absolute path.
Result<std::string> WriteToQuarantine(const std::string& directory, const std::string& name,
                                      const std::string& bytes);

}  // namespace cairn::storage
