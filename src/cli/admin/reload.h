#pragma once
// `cairn keys reload`.

#include "cli/invocation.h"

namespace cairn::cli {

/// Makes all members reload their cluster files. Returns the exit code of a node that failed, else
/// that of kIntegrity if a node's access rules differ from another node's or from the local file.
int ReloadKeys(const Invocation& command);

}  // namespace cairn::cli
